"""Plays a trusted portal through a client that OpenAPI Generator has made from `openapi.json`.

Usage: portal.py URL PKI HOOK SCAN, with the package `banyan` on the path. The system `portal` must
have the example purpose `portal`, and the voters must allow webhooks to HOOK, a URL on loopback.
"""

import base64
import datetime
import hmac
import json
import queue
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import banyan

url, pki, hook, scan = sys.argv[1:]
deliveries, seen = queue.Queue(), set()


def client(who):
    settings = banyan.Configuration(host=url, ssl_ca_cert=f"{pki}/server-ca.pem")
    settings.cert_file = f"{pki}/clients/{who}.pem"
    settings.key_file = f"{pki}/clients/{who}.key"
    return banyan.ApiClient(settings)


class Hook(BaseHTTPRequestHandler):
    def do_POST(self):
        deliveries.put((self.headers, self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()


def hear(state):
    """Waits for the next event, which must be signed and give the application's new state."""
    headers, body = deliveries.get(timeout=120)
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    tag = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256")
    assert headers["webhook-signature"] == f"v1,{base64.b64encode(tag).decode()}"
    if headers["webhook-id"] in seen:
        return hear(state)
    seen.add(headers["webhook-id"])
    event = banyan.FeedEvent.from_dict(json.loads(body))
    heard = (event.kind, event.pin, event.application.id, event.application.state)
    assert heard == ("ApplicationChanged", pin, tracking, state), heard


def submit(basis, kind, number, command):
    head = {"office": "C06", "legal_basis": basis, "document": {"kind": kind, "number": number}}
    request = banyan.SubmitInput.from_dict({"command": head | command})
    return banyan.CommandsApi(centre).submit(uuid.uuid4(), request)


def read(api, **more):
    request = {"id": tracking, "consistency": {"linearizable": {}}, **more}
    return api.get_application(banyan.GetApplicationInput.from_dict(request)).application


def upload():
    content = base64.urlsafe_b64encode(Path(scan).read_bytes()).decode()
    return portal.put_application_scan(banyan.PutApplicationScanInput(content=content, **citizen)).upload


server = HTTPServer((urlsplit(hook).hostname, urlsplit(hook).port), Hook)
threading.Thread(target=server.serve_forever, daemon=True).start()
centre, system = client("centre@central"), client("portal")
office, portal = banyan.ApplicationsApi(centre), banyan.ApplicationsApi(system)

home = {"province": "40", "ward": "16681"}
person = {
    "name": {"family": "Lô", "given": "An"},
    "birth_date": "1990-11-03",
    "sex": "female",
    "nationalities": ["VN"],
    "birth_registration_place": home,
    "permanent_residence": home,
}
pin = submit("collection", "collection_form", "DC01-1", {"register_person": {"data": person}}).pin
citizen = {"purpose": "portal", "pin": pin}

subscription = {"action": "add", "id": "states", "webhook": {"url": hook, "purpose": "portal"}}
subscription = banyan.ChangeSubscriptionInput.from_dict(subscription)
secret = banyan.SubscriptionsApi(system).change_subscription(subscription).secret

# The citizen applies. A retry returns the same application.
today = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=7))).date()
stay = {
    "pin": pin,
    "place": {"province": "40", "ward": "16663", "detail": "12 Lê Lợi"},
    "from": str(today),
    "until": str(today + datetime.timedelta(days=200)),
}
filing = {"procedure": "temporary_residence", "command": {"register_stay": stay}}
key, request = uuid.uuid4(), banyan.FileApplicationInput.from_dict({"filing": filing, **citizen})
tracking = portal.file_application(key, request).application.id
assert portal.file_application(key, request).application.id == tracking
hear("submitted")

# The office asks for a paper, and the citizen sends it.
ask = {"id": tracking, "action": "ask", "note": "Hợp đồng thuê nhà", "expected_version": read(office).version}
office.decide_application(uuid.uuid4(), banyan.DecideApplicationInput.from_dict(ask))
hear("more_asked")
asked = read(portal, purpose="portal")
assert asked.history[-1].note == ask["note"] and "supply" in asked.actions
supply = banyan.AnswerApplicationInput(id=tracking, action="supply", scans=[upload()], **citizen)
portal.answer_application(uuid.uuid4(), supply)
hear("submitted")

# The office approves the command as it was read.
held = read(office)
assert [it.media_type for it in held.scans] == ["image/jpeg"]
approval = {"id": tracking, "expected_version": held.version, "command": held.filing.command.to_dict()}
submit(held.legal_basis, held.source, tracking, {"approve_application": approval})
hear("approved")

listing = banyan.ListApplicationsInput.from_dict({"consistency": {"linearizable": {}}, **citizen})
assert [(it.id, it.state) for it in portal.list_applications(listing).applications] == [(tracking, "approved")]
document = portal.get_application_file(banyan.GetApplicationFileInput(id=tracking, purpose="portal"))
assert base64.urlsafe_b64decode(document.content + "==").startswith(b"%PDF")
verdict = banyan.DocumentsApi(centre).verify_document(banyan.VerifyDocumentInput(code=document.code))
assert verdict.validity == "valid", verdict.validity
