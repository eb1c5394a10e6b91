"""Recognizes a response that reports an error in JSON, as GraphQL and JSON-RPC do whatever the HTTP status is.

`scan_json` in prober.c decides the same. Locust's pods get this file alone, so it uses only the library of Python 3.11.
"""

from __future__ import annotations

import re

_OBJECT = re.compile(rb"(?:\xef\xbb\xbf)?\s*\{")
_ERROR = re.compile(
    rb'"(?:e|\\u0065)(?:r|\\u0072){2}(?:o|\\u006[fF])(?:r|\\u0072)(?:s|\\u0073)?"\s*:\s*'
    rb'(?=t|"[^"]|\[\s*[^\]\s]|\{\s*[^}\s]|[-0.]*[1-9])'
)


def reports_error(body: bytes) -> bool:
    """Return whether the body is an object whose own `error` or `errors` is not null, false, 0, "", [] or {}.

    The rest need not be valid: a parser would miss an error beside a NaN, in deep nesting, or in a stream of objects.
    """
    if not _OBJECT.match(body):
        return False
    body = body.replace(rb"\\", b"__").replace(rb"\"", b"__")  # now each quotation mark begins or ends a string
    depth = counted = 0
    for member in _ERROR.finditer(body):
        structure = b"".join(body[counted : member.start()].split(b'"')[::2])
        depth += structure.count(b"{") + structure.count(b"[") - structure.count(b"}") - structure.count(b"]")
        counted = member.start()
        if depth == 1:
            return True
    return False
