"""Prints the syntax tree of a Python file as JSON. It reads the file from standard input and runs nothing of it."""

import ast
import json
import math
import sys

DEPTH_MAX = 100


def tree(node, lines, depth=0):
    if depth > DEPTH_MAX:
        return {"_": "TooDeep"}
    if isinstance(node, list):
        return [tree(item, lines, depth + 1) for item in node]
    if isinstance(node, ast.AST):
        fields = {"_": type(node).__name__}
        if hasattr(node, "lineno"):
            fields["line"], fields["column"] = node.lineno, node.col_offset + 1
        if isinstance(node, ast.stmt):
            fields["code"] = lines[node.lineno - 1].strip() if node.lineno <= len(lines) else ""
        for name, value in ast.iter_fields(node):
            if name not in ("ctx", "type_comment", "type_ignores"):
                fields[name] = tree(value, lines, depth + 1)
        return fields
    if isinstance(node, str):
        return node.encode("utf-8", "replace").decode()
    if isinstance(node, bytes) and node.decode("utf-8", "ignore").encode() == node:
        return {"_": "Bytes", "utf8": node.decode()}
    if node is None or isinstance(node, (bool, int)) or isinstance(node, float) and math.isfinite(node):
        return node
    return {"_": "Other"}


source = sys.stdin.buffer.read()
try:
    module = ast.parse(source)
    lines = [line.decode("utf-8-sig", "replace") for line in source.splitlines()]
    answer = {"module": tree(module, lines)}
except SyntaxError as error:
    answer = {"error": {"line": error.lineno or 1, "column": error.offset or 1, "message": error.msg}}
except (ValueError, RecursionError, MemoryError) as error:
    answer = {"error": {"line": 1, "column": 1, "message": str(error) or type(error).__name__}}
print(json.dumps(answer))
