"""Turns the command templates of workload_table.py into RESP.

Spaces separate arguments, semicolons separate commands, and backticks quote an argument. These placeholders are replaced:

  <n>          the next number of a sequence
  <1000>       one of the first 1,000 numbers of that sequence, chosen at random
  <=>          the same number as the previous placeholder
  <100B>       100 random letters, which are the same in every request
  <dump:key>   the DUMP payload of a key

The sequence starts at 1,000,000. All numbers therefore have seven digits, and a template needs to be encoded only once.
"""

import functools
import random
import re
from typing import Callable, Sequence

FIRST, END = 1_000_000, 10_000_000
NUMBER = re.compile(rb"<(n|=|\d+)>")
LETTERS = bytes(ord("a") + byte % 26 for byte in range(256))


@functools.cache
def letters(count: int) -> bytes:
    return random.Random(count).randbytes(count).translate(LETTERS)


class Template:
    def __init__(self, text: str, dump: Callable[[str], bytes]) -> None:
        self.random = random.Random(text)
        self.used = 0  # How many numbers of the sequence have been rendered.
        self.placeholders = NUMBER.findall(text.encode())

        @functools.cache
        def encode(word: str) -> bytes:
            if word.startswith("<dump:"):
                payload = dump(word[6:-1])
                return b"$%d\r\n%s\r\n" % (len(payload), payload.replace(b"%", b"%%"))
            data = re.sub(rb"<(\d+)B>", lambda found: letters(int(found[1])), word.strip("`").encode())
            return b"$%d\r\n%s\r\n" % (len(NUMBER.sub(b"%d" % FIRST, data)), NUMBER.sub(b"%d", data.replace(b"%", b"%%")))

        commands = [re.findall(r"`[^`]*`|\S+", command) for command in re.findall(r"(?:`[^`]*`|[^;`]+)+", text)]
        self.format = b"".join(b"*%d\r\n" % len(words) + b"".join(map(encode, words)) for words in commands if words)

    def render(self, count: int) -> list[bytes]:
        """Returns the next `count` instances of the template."""
        if not self.placeholders:
            return [self.format % ()] * count
        step = self.placeholders.count(b"n")
        if FIRST + self.used + step * count > END:
            self.used = 0
        start = FIRST + self.used
        self.used += step * count
        columns: list[Sequence[int]] = []
        for placeholder in self.placeholders:
            if placeholder == b"n":
                columns.append(range(start, start + step * count, step))
                start += 1
            elif placeholder == b"=":
                columns.append(columns[-1])
            else:
                columns.append(self.random.choices(range(FIRST, FIRST + int(placeholder)), k=count))
        return [self.format % numbers for numbers in zip(*columns)]
