"""Which key is in which slot."""

import binascii
import functools


def crc16(data):
    return binascii.crc_hqx(data, 0)


def slot_of(key):
    """Of a key without a hash tag, or of a tag itself."""
    return crc16(key.encode() if isinstance(key, str) else key) % 16384


@functools.cache
def _tags():
    tags, number = {}, 0
    while len(tags) < 16384:
        tags.setdefault(slot_of(f"{number:x}"), f"{number:x}")
        number += 1
    return tags


def tag_of_slot(slot):
    """A word that brings a key into this slot when it stands in braces."""
    return _tags()[slot]
