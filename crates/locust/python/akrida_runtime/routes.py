"""Serves the routes that a locustfile adds to `web_ui.app`. Akrida's web port is their only way in."""

from __future__ import annotations

import base64
import logging
from typing import Any
from urllib.parse import unquote

from werkzeug.exceptions import HTTPException, NotFound

# Pages that extend Locust's own need its files.
ASSET_PREFIXES = ("/assets/", "/static/")


class Routes:
    def __init__(self, web_ui: Any) -> None:
        """Call this before `init`, while the application has only Locust's routes."""
        self.app = web_ui.app if web_ui else None
        self.stock_endpoints = set(self.app.view_functions) if self.app else set()
        self.web_ui = web_ui
        self.stock_customizations = self.customizations()
        if web_ui:
            # There is no server to stop.
            web_ui.stop = lambda: None

    def customizations(self) -> dict[str, object]:
        """What changes Locust's own pages and routes, which Akrida's replace."""
        if self.app is None:
            return {}
        return {
            "web_ui.template_args": sorted(self.web_ui.template_args),
            "web_ui.app.before_request": len(self.app.before_request_funcs.get(None, ())),
            "web_ui.app.after_request": len(self.app.after_request_funcs.get(None, ())),
        }

    def warnings(self) -> list[str]:
        """Call this after `init`."""
        changed = [name for name, value in self.customizations().items() if value != self.stock_customizations[name]]
        return [f"{name} applies only to routes that the locustfile adds, not to Akrida's pages" for name in changed]

    def serves(self, method: str, path: str) -> bool:
        if self.app is None or self.stock_endpoints == set(self.app.view_functions):
            return False
        try:
            endpoint, _ = self.app.url_map.bind("").match(unquote(path), method)
        except HTTPException as error:
            # Flask answers with a redirect, or refuses the method.
            return not isinstance(error, NotFound)
        return endpoint not in self.stock_endpoints or path.startswith(ASSET_PREFIXES)

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        if self.app is None or not self.serves(request["method"], request["path"]):
            return {"id": request["id"], "response": None}
        try:
            response = self.app.test_client(use_cookies=False).open(
                request["path"],
                method=request["method"],
                query_string=request["query"],
                headers=[tuple(header) for header in request["headers"]],
                data=base64.b64decode(request["body"]),
            )
            status, headers, body = response.status_code, list(response.headers), response.get_data()
        except Exception:
            # Locust's application leaves this to its server.
            logging.exception("the route %s has failed", request["path"])
            status, headers, body = 500, [("Content-Type", "text/plain")], b"Internal Server Error"
        answer = {"status": status, "headers": headers, "body": base64.b64encode(body).decode()}
        return {"id": request["id"], "response": answer}
