"""The pages that the locustfiles of peers/projects visit, as servers of nginx."""

from __future__ import annotations

import json
from pathlib import Path

from measure.generators import BENCHES

EVENTS = 20
ITEM = {"id": 4711, "title": "A lamp for the desk", "cents": 1999, "tags": ["light", "office"], "in_stock": True}
EVENT = {"id": "chat-1", "object": "chunk", "choices": [{"index": 0, "delta": {"content": " word"}}]}
PAGE = '<!doctype html><title>Shop</title>{rows}<form><input name="csrf" value="4f1c9a7e5b"></form>'
ROW = '<tr><td><a href="/items/4711">A lamp for the desk</a></td><td>19.99</td></tr>\n'

SERVER = """
server {{
    listen 127.0.0.1:{port} backlog=16384;
    listen 127.0.0.1:{tls_port} ssl backlog=16384;
    ssl_client_certificate {root}/server.pem;
    ssl_verify_client on;
    root {root};
    default_type application/json;
    add_header X-Request-Id $request_id;
    add_header Cache-Control no-store;
    location /api/ {{ return 200 '{document}'; }}
    location = /api/items {{ return 200 '{items}'; }}
    location = /api/token {{
        add_header Set-Cookie "session=$request_id; Path=/";
        return 200 '{{"token": "$request_id"}}';
    }}
    location = /rpc {{ return 200 '{{"jsonrpc": "2.0", "id": 1, "result": {items}}}'; }}
    location /pages/ {{ default_type "text/html; charset=utf-8"; try_files /page =404; }}
    location /forms/ {{ add_header Set-Cookie "session=$request_id; Path=/; HttpOnly"; return 302 /pages/account; }}
    # Each included part is a chunk.
    location = /chat {{ default_type text/event-stream; ssi on; ssi_types *; return 200 '{chat}'; }}
    location = /event {{ return 200 'data: {event}\\n\\n'; }}
}}
"""


def prepare(folder: Path, port: int, tls_port: int) -> str:
    """Writes the files, and returns the configuration. The server's certificate is also that of its clients."""
    (folder / "page").write_text(PAGE.format(rows=ROW * 150))
    return SERVER.format(
        port=port,
        tls_port=tls_port,
        root=folder,
        document=(BENCHES / "realistic.json").read_text(),
        items=json.dumps({"items": [ITEM] * 20, "next": None}),
        chat='<!--# include virtual="/event" wait="yes" -->' * EVENTS,
        event=json.dumps(EVENT),
    )
