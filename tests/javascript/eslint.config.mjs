import js from '@eslint/js';
import stylistic from '@stylistic/eslint-plugin';
import globals from 'globals';

export default [js.configs.recommended, {
  languageOptions: {
    ecmaVersion: 2020,
    globals: {...globals.browser, cockpit: 'readonly'},
  },
  plugins: {'@stylistic': stylistic},
  rules: {
    '@stylistic/max-len': ['error', 80],
    '@stylistic/no-trailing-spaces': 'error',
    '@stylistic/quotes': ['error', 'single'],
    '@stylistic/semi': 'error',
    'eqeqeq': 'error',
    'no-eval': 'error',
    'no-restricted-properties': ['error',
      {property: 'innerHTML'},
      {property: 'outerHTML'},
      {property: 'insertAdjacentHTML'},
      {object: 'cockpit', property: 'script'}],
    'no-unused-vars': ['error', {caughtErrors: 'none'}],
    'no-var': 'error',
    'prefer-const': 'error',
  },
}];
