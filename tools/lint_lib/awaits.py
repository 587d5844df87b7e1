"""Finds a conditional expression, or an object made from braces, among the arguments of a call that is awaited:
co_await f(c ? a : b), co_await f({.name = a}) and co_await f(std::exchange(a, {})).

GCC 12 keeps the temporary of such an expression in the coroutine's frame and destroys it twice, or copies its bytes, after which a
short string frees memory inside the frame. Lambdas inside the arguments have
statements of their own and are passed over.
"""

import re

from draws import closing

AWAITED = re.compile(r"\bco_await\s+[\w:.>()\-]*?\w\s*\(")
MADE_OF_MEMBERS = re.compile(r"\{\s*\.\w|(?:^|[(,])\s*\{")
LAMBDA = re.compile(r"\[[^\[\]]*\]\s*(?:\([^()]*\))?[^(){};]*\{")


def without_lambdas(code):
    """The code with the bodies of lambdas blanked out."""
    found = LAMBDA.search(code)
    while found:
        depth, end = 1, found.end()
        while end < len(code) and depth > 0:
            depth += {"{": 1, "}": -1}.get(code[end], 0)
            end += 1
        code = code[:found.start()] + " " * (end - found.start()) + code[end:]
        found = LAMBDA.search(code)
    return code


def twice_destroyed(code):
    """The lines (from 1) of such awaits."""
    lines = []
    for match in AWAITED.finditer(code):
        arguments = without_lambdas(code[match.end():closing(code, match.end())])
        if "?" in arguments or MADE_OF_MEMBERS.search(arguments):
            lines.append(code.count("\n", 0, match.start()) + 1)
    return lines
