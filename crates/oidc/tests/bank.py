"""The bank of bank.mjs, with the same arguments and routes, built on Authlib and Flask."""

import json
import logging
import secrets
import sys
from pathlib import Path

from authlib.integrations.flask_client import OAuth, OAuthError
from authlib.oauth2.rfc7523 import PrivateKeyJWT
from flask import Flask, request
from werkzeug.serving import make_server

issuer, client_id, scope, ca, certificate, certificate_key, signing_jwk = sys.argv[1:]
app = Flask(__name__)
app.secret_key = secrets.token_bytes()
oauth = OAuth(app)

discovery = f"{issuer}/.well-known/openid-configuration"
common = {"scope": scope, "code_challenge_method": "S256", "verify": ca, "trust_env": False}
oauth.register(
    "private_key_jwt",
    client_id=client_id,
    client_secret=json.loads(Path(signing_jwk).read_text()),
    server_metadata_url=discovery,
    client_kwargs=common | {"token_endpoint_auth_method": PrivateKeyJWT()},
)
oauth.register(
    "tls_client_auth",
    client_id=client_id,
    server_metadata_url=discovery,
    # Authlib has no name for this method. Its "none" sends the same form.
    client_kwargs=common
    | {"token_endpoint_auth_method": "none", "cert": (certificate, certificate_key)},
)


@app.get("/<any(private_key_jwt, tls_client_auth):method>")
def sign_in(method):
    return oauth.create_client(method).authorize_redirect(f"{request.base_url}/callback")


@app.get("/<method>/callback")
def callback(method):
    try:
        return dict(oauth.create_client(method).authorize_access_token()["userinfo"])
    except OAuthError as failure:
        return {"error": failure.error}


logging.getLogger("werkzeug").setLevel(logging.WARNING)
server = make_server("127.0.0.1", 0, app, threaded=True)
print(f"http://127.0.0.1:{server.port}", flush=True)
server.serve_forever()
