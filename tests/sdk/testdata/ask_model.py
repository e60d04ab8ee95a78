"""Reads one answer for each account, whose name ends with the prompt, for models_test.go."""

import sys
from contextlib import suppress

import ballast
import openai
from openai_stream import answer


def count(account: str) -> int:
    words = 0
    with suppress(ballast.RefusedError, openai.APIError):
        for _ in answer(account, account.partition(":")[2]):
            words += 1
    return words


print("words:", *map(count, sys.argv[1:]))
