"""The checksum of the server's files."""


def crc64(text):
    """Returns the CRC-64 that Redis uses, with the reflected Jones polynomial."""
    total = 0
    for byte in text:
        total ^= byte
        for _ in range(8):
            total = total >> 1 ^ (0x95AC9329AC4BC9B5 if total & 1 else 0)
    return total
