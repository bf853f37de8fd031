// A certified OpenID provider on loopback. It requires PKCE, and gives groups only at its user info endpoint.
//
// usage: node provider.mjs PREFIX PORT REDIRECT_URL

import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const [prefix, port, redirectUrl] = process.argv.slice(2);
const { default: Provider } = await import(`${prefix}/node_modules/oidc-provider/lib/index.js`);

const GROUPS = { ann: ["staff", "sre"], eve: ["sales"] };
const FORM = '<!doctype html><form method="post"><input name="person"><button>Continue</button></form>';

const provider = new Provider(`http://localhost:${port}`, {
  clients: [{ client_id: "akrida", client_secret: "a secret: with+signs", redirect_uris: [redirectUrl] }],
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  pkce: { required: () => true },
  // Its own pages load fonts from the internet.
  features: { devInteractions: { enabled: false } },
  renderError: (context, error) => {
    context.body = JSON.stringify(error);
  },
  findAccount: (_, person) => ({
    accountId: person,
    claims: () => ({ sub: person, email: `${person}@shop.test`, email_verified: true, groups: GROUPS[person] }),
  }),
});

async function signIn(request, response) {
  const accountId = new URLSearchParams(await text(request)).get("person");
  const grant = new provider.Grant({ accountId, clientId: "akrida" });
  grant.addOIDCScope("openid email groups");
  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  await provider.interactionFinished(request, response, result);
}

const serve = provider.callback();
createServer((request, response) => {
  if (!request.url.startsWith("/interaction/")) {
    serve(request, response);
  } else if (request.method === "POST") {
    signIn(request, response);
  } else {
    response.setHeader("content-type", "text/html").end(FORM);
  }
}).listen(Number(port), "127.0.0.1");
