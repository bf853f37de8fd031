"""TLS and proxies. The names under .invalid are only told to a proxy."""

from gevent import ssl

from .case import FAST, HTTP, add, add_all, case
from .replies import REPLIES, TEXT
from .server import CLOSE, SHUTDOWN, certificate, head, redirect, reply
from .views import attempt


def secure(name="valid", host="localhost", **options):
    def settings(t):
        return {"host": f"https://{host}:{t.server('tls', tls=name, **options).port}"}

    return settings


def trusting(settings, client_certificate=None):
    """The user verifies servers by the test's own authority."""

    def create_context(*_, **__):
        context = ssl.create_default_context(cafile=certificate("ca.pem"))
        if client_certificate:
            context.load_cert_chain(certificate(client_certificate))
        return context

    def on_start(user):
        user.client.verify = certificate("ca.pem")
        user.client.cert = client_certificate and certificate(client_certificate)

    own = {"insecure": False, "ssl_context_factory": staticmethod(create_context)}
    return lambda t: settings(t) | (own if t.is_fast else {"on_start": on_start})


def careless(settings):
    return lambda t: settings(t) | ({} if t.is_fast else {"on_start": lambda u: setattr(u.client, "verify", False)})


def get(t):
    return t.get()


MUTUAL = secure(asks_for_certificate=True)
CBC = secure(has_tls13=False, ciphers="ECDHE-ECDSA-AES128-SHA256")

add("tls_own_authority", get, settings=trusting(secure()))
add("tls_unverified", get, settings=careless(secure("other")))
add("tls_unknown_authority", get, settings=lambda t: secure()(t) | {"insecure": False})
add("tls_wrong_name", get, settings=trusting(secure("other")))
add("tls_client_certificate", get, settings=trusting(MUTUAL, "client.both"))
add("tls_p521", get, HTTP, trusting(secure("p521")))

for name, settings in {
    "by_address": trusting(secure(host="127.0.0.1")),
    "expired": trusting(secure("expired")),
    "self_signed": trusting(secure("self_signed")),
    "authority_as_server": trusting(secure("ca")),
    "name_only_in_subject": trusting(secure("no_names")),
    "version_1_2": trusting(secure(has_tls13=False)),
    "only_cbc": trusting(CBC),
    "only_cbc_unverified": careless(CBC),
    "p521_unverified": careless(secure("p521")),
    # In TLS 1.3 the refusal would race with the request.
    "client_certificate_missing": trusting(secure(asks_for_certificate=True, has_tls13=False)),
    "to_plain_port": careless(lambda t: {"host": f"https://127.0.0.1:{t.server().port}"}),
    "refused": careless(lambda t: {"host": f"https://127.0.0.1:{t.closed_port()}"}),
}.items():
    add(f"tls_{name}", get, settings=settings, is_slow=True)

add_all(
    "tls",
    {
        **{
            name: lambda t, name=name: t.get(REPLIES[name]) for name in ("close_at_once", "close_in_body", "idle_close")
        },
        "until_close": lambda t: t.get((head() + TEXT, CLOSE)),
        "until_shutdown": lambda t: t.get((head() + TEXT, SHUTDOWN)),
        "idle_shutdown": lambda t: t.get((reply(), SHUTDOWN)),
        "large": lambda t: t.post(REPLIES["body_1_mb"], data=bytes(1_000_000)),
        "host_header": lambda t: t.get(headers={"Host": "other.invalid"}),
        "secure_cookie": lambda t: [
            t.get(reply(b"ok", "Set-Cookie: a=1; Secure")),
            t.get(),
            t.client.get(f"http://localhost:{t.server().port}{t.path}"),
        ],
        "redirect_to_plain": lambda t: t.get(redirect(t.server().url + t.path)),
    },
    settings=careless(secure()),
    is_slow=True,
)


@case(HTTP, settings=secure(), is_slow=True)
def tls_verify_argument(t):
    for verify in (False, True, certificate("ca.pem"), certificate("other.pem"), "missing.pem", certificate("hashed")):
        t.see(attempt(t.get, verify=verify))


@case(HTTP, settings=secure("other"))
def tls_own_certificate_for_another_name(t):
    return t.get(verify=certificate("other.pem"))


@case(HTTP, settings=secure())
def tls_verify_changed(t):
    for t.client.verify in (False, True, certificate("ca.pem")):
        t.see(t.get())


@case(HTTP, settings=trusting(secure(asks_for_certificate=True, has_tls13=False)), is_slow=True)
def tls_cert_argument(t):
    pair = (certificate("client.pem"), certificate("client.key"))
    for cert in (pair, certificate("valid.both"), None, (pair[0], certificate("valid.key")), "missing.pem"):
        t.see(attempt(t.get, cert=cert))


def proxied(host, port):
    def settings(t):
        proxies = dict.fromkeys(("http", "https"), f"http://a:b@127.0.0.1:{port(t)}")
        own = {"on_start": lambda user: vars(user.client).update(proxies=proxies, verify=False)}
        return {"host": host} | ({"proxy_host": "127.0.0.1", "proxy_port": port(t)} if t.is_fast else own)

    return settings


def add_proxied(name, host, port):
    add(f"proxy_{name}", get, HTTP, proxied(host, port))
    # The oldest FastHttpUser has no proxy settings, and would look the host up.
    add(f"proxy_{name}", get, FAST, lambda t: proxied(host.replace("origin.invalid", local(t)), port)(t))


def local(t):
    return f"127.0.0.1:{t.closed_port()}"


add_proxied("plain", "http://origin.invalid", lambda t: t.server("proxy").port)
add_proxied("tunnel", "https://origin.invalid", lambda t: t.server("proxy", tunnel="valid").port)
add_proxied("refused", "http://origin.invalid", lambda t: t.closed_port())
add("proxy_argument", lambda t: [t.get(), t.get(proxies={"http": t.server("proxy").url}), t.get()], HTTP)


@case(HTTP)
def proxy_changed(t):
    t.get()
    t.client.proxies["http"] = t.server("proxy").url
    t.get()
    t.client.proxies.clear()
    t.get()


@case(HTTP, settings=proxied("https://origin.invalid", lambda t: t.server("proxy").port))
def proxy_denies_tunnel(t):
    t.routes["origin.invalid:443"] = [reply(b"no", status="407 Proxy Authentication Required")]
    return t.get()
