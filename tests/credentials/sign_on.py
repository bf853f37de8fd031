"""Masters that trust an issuer, and the requests of a browser that signs in there."""

import contextlib
import http.client
import json

from clusters import request, wait_for

ROLES = ["viewer", "tester", "operator"]


def start(cluster, issuer, masters=1, issuer_suffix="", of_pipelines=None, of_cluster=None, **oidc):
    provider = {
        "issuer": issuer.url + issuer_suffix,
        "client_id": "akrida",
        "redirect_url": "https://akrida.test/ui/login",
    }
    trusted = {"issuer": issuer.url + issuer_suffix, "audience": "akrida", **(of_pipelines or {})}
    pipelines = [{**trusted, "name": role, "role": role, "claims": {"repository": f"{role}/*"}} for role in ROLES]
    web = {"oidc": {**provider, "roles": {role: role for role in ROLES}, **oidc}, "pipelines": pipelines}
    cluster.start(masters, web=web, **({"cluster": of_cluster} if of_cluster else {}))
    wait_for("version 8", lambda: cluster.api("cluster")["cluster_version"] >= 8)


def ports(cluster):
    """Those of the living masters, the leader's last."""
    names = sorted(filter(cluster.is_alive, cluster.nodes), key=cluster.leader().__eq__)
    return [cluster.nodes[name]["web_port"] for name in names]


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def identify(port, headers):
    """The status, and the name or the reason."""
    status, text = request(port, "/api/v1/session", headers=headers)
    return status, json.loads(text).get("name") or json.loads(text)["reason"]


def begin(cluster, issuer, **claims):
    status, text = request(ports(cluster)[0], "/api/v1/login/sso", {"next": "#runs"})
    assert status == 200, text
    begun = json.loads(text)
    return {"attempt": begun["attempt"], **issuer.authorize(begun["url"], **{"groups": ["operator"], **claims})}


def finish(cluster, returned):
    """The headers of the session, or why there is none."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", ports(cluster)[0])) as connection:
        connection.request("POST", "/api/v1/login/sso/finish", json.dumps(returned))
        reply = connection.getresponse()
        cookie = reply.getheader("Set-Cookie")
        return {"Cookie": cookie.partition(";")[0]} if cookie else json.loads(reply.read())["reason"]


def refusals(cluster):
    return "\n".join(f"{one['who']}: {one['what']}" for one in cluster.api("audit") if one["refusal"])


def sign_in(cluster, issuer, *groups, **claims):
    return finish(cluster, begin(cluster, issuer, groups=groups, **claims))


def call(cluster, path, headers, body=None):
    """The status and the JSON, from a follower if there is one."""
    status, text = request(ports(cluster)[0], f"/api/v1/{path}", body, headers)
    return status, json.loads(text or "null")
