"""Imported credentials work against the token endpoint of oauthlib."""

import json

from test_oauth2 import SECRET, Provider


def test_openapi_resolves_the_token_url_against_its_server(akrida, serve, tmp_path):
    provider, scheme = Provider(), {"type": "oauth2", "flows": {"clientCredentials": {"tokenUrl": "/token"}}}
    paths = {"/a": {"get": {"security": [{"login": ["read", "write"]}]}}}
    document = {"openapi": "3.0.3", "servers": [{"url": f"{serve(provider)}/v1"}], "paths": paths}
    (tmp_path / "api.json").write_text(json.dumps(document | {"components": {"securitySchemes": {"login": scheme}}}))
    assert "the credential `client_secret` is empty" in akrida("import", "api.json", "-o", "s.yml").stdout
    text = (tmp_path / "s.yml").read_text()
    (tmp_path / "s.yml").write_text(
        text.replace('client_id: ""', "client_id: shop").replace('secret: ""', f'secret: "{SECRET}"')
    )
    assert (akrida("-f", "s.yml", "--debug-user").returncode, provider.grants) == (0, ["client_credentials"])


def test_postman_keeps_the_secret_out_and_names_what_it_drops(akrida, serve, tmp_path):
    url = serve(provider := Provider())
    settings = {"grant_type": "client_credentials", "accessTokenUrl": f"{url}/token", "scope": "read write"}
    settings |= {"clientId": "shop", "clientSecret": SECRET, "audience": {"k": "a"}}
    auth = {"type": "oauth2", "oauth2": [{"key": key, "value": value} for key, value in settings.items()]}
    info = {"name": "shop", "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json"}
    items = [{"name": "a", "request": {"method": "GET", "url": f"{url}/a"}}]
    (tmp_path / "c.json").write_text(json.dumps({"info": info, "auth": auth, "item": items}))
    assert "`audience`" in akrida("import", "c.json", "-o", "s.yml").stdout
    assert SECRET not in (tmp_path / "s.yml").read_text()
    done = akrida("-f", "s.yml", "--debug-user", IMPORT_CLIENT_SECRET=SECRET)
    assert (done.returncode, provider.grants) == (0, ["client_credentials"])
