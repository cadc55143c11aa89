"""Checks the OSIA services against the published files. schemathesis.sh starts the cluster."""

import csv
import json
import os
import re
import sys
import tomllib
import unittest
import uuid
from collections import Counter
from pathlib import Path

import hypothesis
import requests
import schemathesis
from schemathesis import APIOperation, Case, GenerationMode, Response
from schemathesis.checks import not_a_server_error
from schemathesis.core.failures import FailureGroup
from schemathesis.specs.openapi import checks

BASE = "https://127.0.1.1:27601/osia"
SERVICES = ["uin", "dataaccess", "3rdparty", "pr", "notification", "enrollment", "cms", "abis"]
EXAMPLES = int(os.environ.get("EXAMPLES", "10"))
CHECKS = [
    not_a_server_error,
    checks.status_code_conformance,
    checks.content_type_conformance,
    checks.response_headers_conformance,
    checks.response_schema_conformance,
]

# notification.yaml has the two halves of this media type the wrong way round.
schemathesis.serializer.alias("plain/text", "text/plain")


class Run:
    """The responses of one operation."""

    def __init__(self, service: str, operation: APIOperation) -> None:
        self.service = service
        self.operation = operation
        self.statuses: Counter[int] = Counter()
        self.failures: set[str] = set()

    def validate(self, case: Case, response: Response) -> None:
        try:
            case.validate_response(response, checks=CHECKS)
        except FailureGroup as group:
            for failure in group.exceptions:
                self.failures.add(f"{response.status_code} {failure.title}: {failure.message}")

    def replay(self, kept: dict[str, str]) -> None:
        """Validates a response that a test received."""
        status, *lines = kept["head"].strip().splitlines()
        headers = {name: [value] for name, value in (line.split(": ", 1) for line in lines)}
        names = re.findall(r"{(\w+)}", self.operation.path)
        case = self.operation.Case(path_parameters=dict.fromkeys(names, "1"))
        request = requests.Request(case.method, BASE).prepare()
        body = kept["body"].encode()
        self.validate(case, Response(int(status.split()[1]), headers, body, request, 0, True))

    def fuzz(self, caller: str, mode: GenerationMode) -> None:
        session, base_url = sign_in(caller), f"{BASE}/{self.service}"
        if self.service == "abis":
            session.cert = tuple(f"cluster/pki/nodes/central-1/peer.{it}" for it in ("pem", "key"))
            config = tomllib.loads(Path("cluster/abis/abis.toml").read_text("utf-8"))
            base_url = f"https://{config['listen']}"

        @hypothesis.seed(int(os.environ.get("SEED", "1")))
        @hypothesis.settings(
            max_examples=EXAMPLES,
            deadline=None,
            database=None,
            phases=[hypothesis.Phase.generate],
            suppress_health_check=list(hypothesis.HealthCheck),
        )
        @hypothesis.given(self.operation.as_strategy(generation_mode=mode))
        def send(case: Case) -> None:
            if self.statuses.total() % 4 != 3:  # A quarter of the requests stay as generated.
                use_known_ids(case)
            response = case.call(
                base_url=base_url,
                session=session,
                verify=session.verify,
                cert=session.cert,
                timeout=35,
            )
            self.statuses[response.status_code] += 1
            self.validate(case, response)

        try:
            send()
        except (hypothesis.errors.Unsatisfiable, unittest.SkipTest):
            if mode == GenerationMode.POSITIVE:  # Some operations have no invalid input.
                raise


def sign_in(caller: str) -> requests.Session:
    session = requests.Session()
    session.trust_env = False
    session.verify = "cluster/pki/server-ca.pem"
    session.cert = tuple(f"cluster/pki/clients/{caller}@central.{it}" for it in ("pem", "key"))
    return session


def use_known_ids(case: Case) -> None:
    """Replaces generated ids, so that requests get past the look-up."""
    with open("persons.csv", encoding="utf-8-sig", newline="") as file:
        pin = next(row["pin"] for row in csv.DictReader(file) if row["pin"])
    known = {
        "uin": pin,
        "identifier": pin,
        "attributeSetName": "tax",
        "galleryId": "01",
        "personId": "R11" if case.method == "DELETE" else "R10",
        "personIdSource": "R10",
        "personIdTarget": "R12",
    }
    case.path_parameters = {name: known.get(name, "1") for name in case.path_parameters}
    case.query.pop("callback", None)
    if "transactionId" in case.query:
        case.query["transactionId"] = str(uuid.uuid4())


def main(files: Path, verified: Path, manual: Path, report: Path) -> int:
    rows = re.findall(r"^\| (.+?) \| Not implemented: (.+) \|$", manual.read_text("utf-8"), re.M)
    reasons = {name: why for names, why in rows for name in re.findall(r"`([\w.]+)`", names)}
    results = {}
    for service in SERVICES:
        schema = schemathesis.openapi.from_path(files / f"{service}.yaml")
        for operation in (it.ok() for it in schema.get_all_operations()):
            name = operation.definition.raw["operationId"]
            if service == "abis":  # Other services have operations of the same names.
                name = f"abis.{name}"
            run, kept = Run(service, operation), verified / f"{name}.json"
            for response in json.loads(kept.read_bytes()) if kept.exists() else []:
                run.replay(response)
            if kept.exists() == (name in reasons):
                run.failures.add("needs either a test or a reason in docs/integrate/osia.md")
            for mode in GenerationMode:
                run.fuzz("agency" if service in ("3rdparty", "notification") else "centre", mode)
            print(name, dict(run.statuses), *sorted(run.failures), flush=True)
            results[name] = {
                "implemented": kept.exists(),
                "reason": reasons.get(name),
                "statuses": run.statuses,
                "failures": sorted(run.failures),
            }
    summary = {
        "operations": len(results),
        "implemented": sum(it["implemented"] for it in results.values()),
        "unexplained_failures": sum(len(it["failures"]) for it in results.values()),
    }
    report.parent.mkdir(parents=True, exist_ok=True)
    report.write_text(json.dumps(summary | {"results": results}, indent=2) + "\n")
    print(json.dumps(summary))
    return int(summary["unexplained_failures"] > 0)


if __name__ == "__main__":
    sys.exit(main(*map(Path, sys.argv[1:])))
