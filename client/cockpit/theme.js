// Follows the style that is chosen in Cockpit's session menu.  This is not a
// module, so that it runs before the page is first painted.
{
  const system = matchMedia('(prefers-color-scheme: dark)');
  const follow = () => {
    const style = localStorage.getItem('shell:style') || 'auto';
    document.documentElement.classList.toggle(
      'dark', style === 'dark' || (style === 'auto' && system.matches));
  };

  addEventListener('storage', follow);
  system.addEventListener('change', follow);
  follow();
}
