"""Calls the API through a client that OpenAPI Generator has made from `openapi.json`.

Usage: generated.py URL PKI PIN, with the package `banyan` on the path. The agency must have the
purpose `bank`, with a feed of its customers' deaths.
"""

import json
import re
import sys
import uuid
from pathlib import Path

import banyan

url, pki, pin = sys.argv[1:]


def client(who):
    settings = banyan.Configuration(host=url, ssl_ca_cert=f"{pki}/server-ca.pem")
    settings.cert_file = f"{pki}/clients/{who}.pem"
    settings.key_file = f"{pki}/clients/{who}.key"
    return banyan.ApiClient(settings)


centre, agency = client("centre@central"), client("agency@central")
fresh = {"consistency": {"linearizable": {}}}

customers = banyan.ChangeCustomersInput.from_dict({"purpose": "bank", "add": [{"pin": pin}, {"pin": "1"}]})
results = banyan.CustomersApi(agency).change_customers(customers).results
assert [it.outcome for it in results] == ["listed", "invalid"]

command = {
    "office": "C06",
    "legal_basis": "civil_status",
    "document": {"kind": "death_certificate", "number": "KT-1"},
    "record_death": {"pin": pin, "death": {"kind": "deceased", "date": "2025-03-02"}},
}
made = banyan.CommandsApi(centre).submit(uuid.uuid4(), banyan.SubmitInput.from_dict({"command": command}))
assert made.pin == pin

reading = banyan.ReadEventsInput.from_dict({"purpose": "bank", "cursor": "start", **fresh})
events = banyan.EventsApi(agency).read_events(reading).events
assert [(it.kind, it.pin, it.death_date) for it in events] == [("DeathRecorded", pin, "2025-03-02")]

assert banyan.SubscriptionsApi(agency).list_subscriptions({}).subscriptions == []
slip = banyan.VerifyDocumentInput(code="Q-7K3M-9XWD-2HRT-B5NC")
assert banyan.DocumentsApi(centre).verify_document(slip).validity == "no_document"

# Each operation's example, for this person. A response must fit its generated class.
answered = set()
for item in json.loads(Path("openapi.json").read_text())["paths"].values():
    operation = item["post"]
    content = operation["requestBody"]["content"]["application/json"]
    example = json.loads(json.dumps(content["example"]).replace("040190012345", pin))
    # A request without fields gets no class.
    model = getattr(banyan, content["schema"]["$ref"].split("/")[-1], None)
    body = model.from_dict(example) if model else example
    name = re.sub("(?<!^)(?=[A-Z])", "_", operation["operationId"]).lower()
    for caller in centre, agency, client("operator@central"):
        call = getattr(getattr(banyan, operation["tags"][0].title() + "Api")(caller), name)
        try:
            call(*([uuid.uuid4()] if "parameters" in operation else []), body)
            answered.add(name)
        except banyan.ApiException as error:
            assert json.loads(error.body)["code"].startswith("BNY-"), name
assert len(answered) >= 30, sorted(answered)
