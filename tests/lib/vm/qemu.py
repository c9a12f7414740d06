"""The fastest way in which QEMU can boot a guest on this host."""

import lzma
import os
import struct
import subprocess

from lib import pair

QEMU = 'qemu-system-x86_64'
EMULATOR = 'tcg,thread=multi'
KVM_DEVICE = '/dev/kvm'
TRIAL = 20  # seconds; a slower KVM would be no faster than the emulator


def unpack_kernel(path):
    """An emulated CPU needs seconds for xz.  qemu can boot the unpacked kernel
    if it has the ELF note of a PVH entry point."""
    with open(path, 'r+b') as file:
        image = file.read()
        offset, = struct.unpack_from('<I', image, 0x248)  # x86 boot protocol
        payload = image[(image[0x1f1] + 1) * 512 + offset:]
        if payload.startswith(b'\xfd7zXZ'):
            elf = lzma.LZMADecompressor().decompress(payload)
            if b'\x12\0\0\0Xen\0' in elf:
                file.seek(0)
                file.write(elf)


def boots(directory, cpu, accel, seconds=TRIAL):
    """Do the kernel and initrd in DIRECTORY run a program?  The kernel panics
    when that program exits, which ends QEMU."""
    try:
        done = pair.run(
            [QEMU, '-machine', 'pc', '-accel', accel, '-cpu', cpu, '-m', 1024,
             '-nodefaults', '-no-user-config', '-no-reboot', '-display', 'none',
             '-serial', 'stdio', '-kernel', 'vmlinuz', '-initrd', 'initrd',
             '-append', 'console=ttyS0 quiet panic=-1 no_timer_check'
             ' rdinit=/bin/busybox -- printf trial-%s- booted'],
            cwd=directory, timeout=seconds, errors='replace')
    except subprocess.TimeoutExpired:
        return False
    return 'trial-booted-' in done.stdout


def accelerator(directory, cpu):
    """A nested host may have the device, and still fail to run a kernel."""
    if os.environ.get('TWINLOG_KVM') != 'no' and os.path.exists(KVM_DEVICE) \
            and boots(directory, cpu, 'kvm'):
        print('The virtual machines use KVM.', flush=True)
        return 'kvm'
    return EMULATOR
