"""Builds the machine code that gives one process a wall clock offset.

The usual methods do not work here. The cluster's programs are statically linked, so they never load libfaketime, and
time namespaces shift only the monotonic clocks. Programs read the time through the vDSO, a page of code that the kernel
maps into every process. In the process's private copy of that page, `clock_gettime` begins with a jump to a function in
the padding at the end, which makes the real system call and adds seconds to CLOCK_REALTIME. The monotonic clock is
unaffected, as on a machine whose clock was set incorrectly.

The jump is a single instruction, so it can be removed wherever a thread is. A process that reads the clock in a loop is
nearly always in the system call, and could not be stopped outside the function.
"""

from __future__ import annotations

import struct
from typing import NamedTuple

from evenkeel.kube.clusters.cluster import ClusterError

_SYMBOL = b"__vdso_clock_gettime"
# int clock_gettime(clockid_t edi, struct timespec *rsi), by the x86-64 calling convention:
_CODE_PREFIX = bytes.fromhex(
    "b8e4000000"  # mov  eax, 228     SYS_clock_gettime
    "0f05"  #       syscall           leaves edi and rsi as they are
    "85c0"  #       test eax, eax
    "750b"  #       jne  done         an error is the caller's
    "85ff"  #       test edi, edi     CLOCK_REALTIME is 0
    "7507"  #       jne  done
    "488106"  #     add  qword [rsi], seconds
)
_CODE_SUFFIX = b"\xc3"  # done: ret
_FUNCTION_SIZE = len(_CODE_PREFIX) + 4 + len(_CODE_SUFFIX)
_JUMP_SIZE = 5
_DYNSYM = 11  # ELF: SHT_DYNSYM


class Patch(NamedTuple):
    """Bytes to write at an offset of the vDSO. No thread may be executing at an offset in `unsafe` meanwhile."""

    offset: int
    code: bytes
    unsafe: range = range(0)


def patches(original: bytes, seconds: int) -> list[Patch]:
    """Return the writes, in order, that make a copy of the vDSO add `seconds` to the wall clock; 0 restores it.

    Raises:
        ClusterError: The vDSO has no `clock_gettime`, or no room for the code.
    """
    entry = find_clock_gettime(original)
    if not seconds:
        return [Patch(entry, original[entry : entry + _JUMP_SIZE])]
    if any(original[-2 * _FUNCTION_SIZE :]):
        raise ClusterError("can't skew a clock: the kernel's clock code (vDSO) has no room to patch; skip this fault")
    function = _CODE_PREFIX + struct.pack("<i", seconds) + _CODE_SUFFIX
    # Write the function into the padding at the end, and then the jump to it. The function has no `unsafe` range: an
    # earlier version differs only in its seconds, so a thread may be running it during the write.
    return [
        Patch(len(original) - _FUNCTION_SIZE, function),
        Patch(entry, _jump(original, entry), range(entry + 1, entry + _JUMP_SIZE)),
    ]


def read_offset(image: bytes) -> int:
    """Return the seconds that a process's vDSO adds to the wall clock. It raises like `find_clock_gettime`."""
    entry = find_clock_gettime(image)
    if image[entry : entry + _JUMP_SIZE] != _jump(image, entry):
        return 0
    return int(struct.unpack_from("<i", image, len(image) - _FUNCTION_SIZE + len(_CODE_PREFIX))[0])


def _jump(image: bytes, entry: int) -> bytes:
    return b"\xe9" + struct.pack("<i", len(image) - _FUNCTION_SIZE - (entry + _JUMP_SIZE))


def find_clock_gettime(image: bytes) -> int:
    """Return the offset in bytes of `clock_gettime` in the ELF image of a vDSO.

    Raises:
        ClusterError: The image has no such dynamic symbol.
    """
    section_headers_offset = struct.unpack_from("<Q", image, 0x28)[0]
    section_count = struct.unpack_from("<H", image, 0x3C)[0]

    def section(number: int) -> tuple[int, ...]:
        return struct.unpack_from("<IIQQQQIIQQ", image, section_headers_offset + 64 * number)

    for number in range(section_count):
        _, kind, _, _, offset, size, link, _, _, _ = section(number)
        if kind != _DYNSYM:
            continue
        string_table_offset = section(link)[4]
        for entry_offset in range(offset, offset + size, 24):
            name_offset, _, _, _, symbol_address, _ = struct.unpack_from("<IBBHQQ", image, entry_offset)
            if (
                image[string_table_offset + name_offset : image.index(b"\0", string_table_offset + name_offset)]
                == _SYMBOL
            ):
                return int(symbol_address)
    raise ClusterError(
        f"can't skew a clock: the kernel's clock code (vDSO) has no function {_SYMBOL.decode()} to patch; "
        "skip this fault"
    )
