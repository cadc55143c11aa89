"""What a team meets in later years. These scenarios share one cluster, with S3 and a province."""
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess

from harness import (
    LAB,
    PACKAGES,
    ROOT,
    VOTERS,
    append,
    banyan,
    begin,
    birth,
    edit,
    nothing_changes,
    on,
    outcomes,
    pid,
    pids,
    problems,
    province,
    request,
    sh,
    step,
    stores,
    trust_s3,
    until,
)

NODES = (*VOTERS, 4)
COMMON, PROVINCE = "[deploy.settings]", "[deploy.sites.nghe-an]"


@functools.cache
def cluster():
    own = f'{PROVINCE}\nbackup.credentials_file = "secrets/province.credentials"\n'
    begin("team", (ROOT / "cluster/three-sites.toml").read_text() + stores("team") + own + province(4), *NODES)
    shutil.copy(next(PACKAGES.glob("new/*.deb")), ".")
    trust_s3(*NODES)
    os.mkdir("secrets")
    for name in ("s3", "province"):
        append(f"secrets/{name}.credentials", "aws_access_key_id = test-id\naws_secret_access_key = test-secret\n")
    assert banyan("deploy apply")["check"]["healthy"]


def add(section, line):
    edit(section, f"{section}\n{line}")


def copy(name):
    sh(f"cp -a . {LAB / name}")
    return LAB / name


def rollouts(host):
    return [json.loads(it) for it in on(host, "cat /etc/banyan/.deploy/rollouts 2>/dev/null || true").splitlines()]


def refusal(directory):
    before = pids(*NODES), rollouts(1)
    message = banyan(f"deploy apply --dir {directory}", 2)["error"]["message"]
    assert (pids(*NODES), rollouts(1)) == before
    return message


def is_admitted(name, host):
    status, text = request(f"192.0.2.{host}:760{host}", "/api/v1/whoami", {}, who=name)
    assert status in (0, 200, 401), text
    return status == 200


def revoked_everywhere(name, hosts=NODES):
    until(f"refusal of {name}", lambda: not any(is_admitted(name, it) for it in hosts))


def copies():
    """An older copy of the directory is refused, and of two that are applied at once, one is."""
    cluster()
    step("an older copy lifts no revocation, drops no document key and brings back no certificate")
    sh("banyan pki issue lan@vinh --area 16681 --dir pki; banyan pki issue mai@vinh --area 16681 --dir pki")
    assert is_admitted("lan@vinh", 4)
    for number, change in enumerate(("revoke lan@vinh", "document-key --rotate", "renew n4")):
        old = copy(f"old{number}")
        sh(f"banyan pki {change} --dir pki; banyan deploy apply; banyan pki revoke mai@vinh --dir {old}/pki")
        assert "has not seen" in refusal(old)
    revoked_everywhere("lan@vinh")
    last = rollouts(4)[-1]
    assert last == rollouts(2)[-1] and last["by"].startswith("root@") and "peer.pem" in last["changes"]["n4"], last

    step("the same holds for revocations and document keys on hosts that have recorded no rollout")
    for host in NODES:
        on(host, "rm /etc/banyan/.deploy/*")
    assert "the revocation of certificate" in refusal(LAB / "old0")
    assert "document key" in refusal(LAB / "old1")

    step("two copies are applied at once")
    directories, lines = (copy("first"), copy("second")), ('log.level = "warn"', 'log.format = "json"')
    for directory, line in zip(directories, lines, strict=True):
        with contextlib.chdir(directory):
            add(PROVINCE, line)
    runs = [subprocess.Popen(["banyan", "--json", "deploy", "apply"], cwd=it, stdout=subprocess.DEVNULL) for it in directories]
    codes = [it.wait() for it in runs]
    assert sorted(codes) == [0, 2], codes
    assert [len(rollouts(it)) for it in NODES] == [1] * 4
    assert "has not seen" in refusal(directories[codes.index(2)])
    os.chdir(directories[codes.index(0)])
    edit("\n" + lines[codes.index(0)], "")
    assert outcomes(banyan("deploy apply")) == {"n4": "done"}


def lost():
    """The guide's procedures recover the directory, with an old backup and without any."""
    cluster()
    guide = (ROOT / "docs/operate/deployment.md").read_text().split("### A lost or outdated directory")[1]
    recover, new_authorities = re.findall(r"```sh\n(.*?)```", guide, re.DOTALL)[:2]
    recover = recover.replace("VOTER_ADDRESS", "192.0.2.2")

    step("from a backup that predates a revocation, new keys and certificates, and a setting")
    backup = copy("backup")
    add(PROVINCE, 'storage.block_cache = "32 MiB"')
    sh("""for name in an binh; do banyan pki issue $name@vinh --area 16681 --dir pki; done
        banyan pki revoke an@vinh --dir pki; banyan pki renew n4 operator@central --dir pki
        banyan pki document-key --rotate --dir pki; banyan deploy apply""")
    original = os.getcwd()
    os.chdir(backup)
    assert "has not seen" in refusal(".")
    sh(recover)
    nothing_changes(*NODES)
    sh("banyan pki revoke binh@vinh --dir pki; banyan deploy apply")
    assert "has not seen" in refusal(original)
    with contextlib.chdir(original):
        revoked_everywhere("binh@vinh")
        revoked_everywhere("an@vinh")

    step("from nothing")
    (LAB / "empty").mkdir(mode=0o700)
    os.chdir(LAB / "empty")
    before = pids(*NODES)
    sh(recover.splitlines()[0])
    sh(f"diff -r keys {backup}/keys; diff -r secrets {backup}/secrets; diff topology.toml {backup}")
    sh(new_authorities)
    nothing_changes(*NODES)
    sh("banyan pki renew --all --dir pki; banyan deploy apply")
    status, text = request("192.0.2.4:7604", "/api/v1/commands", birth(), who="registrar@nghe-an")
    assert status == 200 and pids(*NODES) == before, text
    shutil.copy(next(PACKAGES.glob("new/*.deb")), ".")


def stops_at_one_voter(cause):
    """Applies a harmful change twice."""
    before = pids(*NODES)
    result = banyan("deploy apply", 1)
    (failed,) = (node for node, outcome in outcomes(result).items() if outcome != "pending")
    assert failed != "n4" and cause in problems(result, failed) and "runs again" in problems(result, failed), result
    assert result["check"]["healthy"], result
    after = pids(*NODES)
    assert sum(old != new for old, new in zip(before, after, strict=True)) == 1
    result = banyan("deploy apply", 8)
    assert set(outcomes(result).values()) == {"skipped"} and "--retry" in problems(result, "n1"), result
    assert pids(*NODES) == after


def settings():
    """A setting that breaks a store or the matcher is rolled back at the first voter."""
    cluster()
    step("a mistyped secret")
    sh("sed -i s/test-secret/test-secrte/ secrets/s3.credentials")
    stops_at_one_voter("cannot use")
    sh("sed -i s/test-secrte/test-secret/ secrets/s3.credentials")
    for old, new, cause in (
        ('\nbackup.endpoint = "https://192.0.2.100:9000"', '\nbackup.endpoint = "https://192.0.2.100:9001"', "backup repository"),
        ('9000", bucket = "team-recovery"', '9001", bucket = "team-recovery"', "image store recovery"),
        (COMMON, f'{COMMON}\nabis.url = "https://192.0.2.100:9001"', "matcher"),
    ):
        step(f"a wrong port: {cause}")
        edit(old, new)
        stops_at_one_voter(cause)
        edit(new, old)

    step("an HTTP port that only the host itself reaches")
    loopback = f'{COMMON}\nlisten.http = "127.0.0.1:7600"'
    edit(COMMON, loopback)
    assert "HTTP port" in problems(banyan("deploy apply --wait 15", 1), "n4")
    edit(loopback, COMMON)

    step("a new backup key reaches all voters without a restart, and never only one")
    before = pids(*NODES)
    sh("openssl rand -hex 32 | cat - secrets/backup.key >secrets/next.key")
    own = '\n[deploy.nodes.n2]\nbackup.key_file = "secrets/next.key"\n'
    append("topology.toml", own)
    assert "give every voter that key" in problems(banyan("deploy apply", 8), "n2")
    edit(own, "")
    sh("mv secrets/next.key secrets/backup.key")
    assert outcomes(banyan("deploy apply")) == {"n1": "done", "n2": "done", "n3": "done"}
    assert pids(*NODES) == before


def stand_in(name, control=""):
    """A package whose `banyand` accepts every configuration, and fails when it should serve."""
    sh(f"""dpkg-deb --raw-extract banyan_*.deb {LAB / name}; cd {LAB / name}; rm -r usr/bin/* usr/share
        printf '#!/bin/sh\\n[ "$1" = config ]\\n' >usr/bin/banyand; chmod 755 usr/bin/banyand
        sed -i '{control}' DEBIAN/control; dpkg-deb --build . ../{name}.deb""")
    return f'\n[deploy]\npackage = "{LAB / name}.deb"\n'


def packages():
    """A package that cannot be installed replaces nothing, and one that crashes is rolled back."""
    cluster()
    program = on(4, "sha256sum /usr/bin/banyand")

    step("unmet dependencies")
    before = pids(*NODES)
    append("topology.toml", section := stand_in("unmet", "s/^Depends: /&libc6 (>= 99), /"))
    assert "needs libc6" in problems(banyan("deploy apply", 5), "n4")
    assert pids(*NODES) == before and {on(it, "sha256sum /usr/bin/banyand") for it in NODES} == {program}
    edit(section, "")

    step("a crash")
    append("topology.toml", section := stand_in("crash"))
    for flag in ("", "--retry"):
        result = banyan(f"deploy apply {flag}", 1)
        assert outcomes(result) == {"n1": "pending", "n2": "pending", "n3": "pending", "n4": "failed"}, result
        assert "runs again" in problems(result, "n4") and on(4, "sha256sum /usr/bin/banyand") == program, result
        assert "after this package" in problems(banyan("deploy apply --skip n4", 8), "n1")
    assert pids(*VOTERS) == before[:3]
    edit(section, "")
    nothing_changes(*NODES)


def provinces():
    """A province that cannot be changed stops nothing else, and nodes can be left out."""
    cluster()
    on(4, "cp -a /etc/banyan /root; mount -t tmpfs -o size=8m tmpfs /etc/banyan; cp -aT /root/banyan /etc/banyan")
    on(4, "cat /dev/zero >/etc/banyan/.deploy/filler 2>/dev/null || true")
    before = pid(4)

    step("a full disk")
    add(COMMON, 'log.level = "warn"')
    sh("banyan pki issue cuc@vinh --area 16681 --dir pki; banyan pki revoke cuc@vinh --dir pki")
    assert "is full" in problems(banyan("deploy plan", 8), "n4")
    assert outcomes(banyan("deploy apply", 8)) == {"n1": "done", "n2": "done", "n3": "done", "n4": "skipped"}
    revoked_everywhere("cuc@vinh", VOTERS)

    step("a read-only disk, --skip and --only")
    on(4, "rm /etc/banyan/.deploy/filler; mount -o remount,ro /etc/banyan")
    edit('\nlog.level = "warn"', "")
    banyan("deploy apply --skip n1,n2", 2)
    result = banyan("deploy apply --skip n1", 8)
    assert outcomes(result) == {"n1": "left_out", "n2": "done", "n3": "done", "n4": "skipped"}
    assert "read-only" in problems(result, "n4") and rollouts(1)[-1] != rollouts(3)[-1]
    assert outcomes(banyan("deploy apply --only n1")) == {"n1": "done", "n2": "left_out", "n3": "left_out", "n4": "left_out"}

    step("a failure that no check foresees")
    on(4, "mount -o remount,rw /etc/banyan; mkdir /etc/banyan/.deploy/rollouts.new")
    sh("banyan pki document-key --rotate --dir pki")
    assert outcomes(banyan("deploy apply", 8)) == {"n1": "done", "n2": "done", "n3": "done", "n4": "skipped"}
    on(4, "rmdir /etc/banyan/.deploy/rollouts.new")
    assert outcomes(banyan("deploy apply")) == {"n4": "done"} and pid(4) == before


def replaced():
    """A member is removed only after its replacement serves."""
    cluster()
    sh("lab boot 5")
    trust_s3(5)
    on(5, "systemctl stop ssh")
    before = pid(4)
    edit(province(4), province(5, ("nghe-an", "40")))
    result = banyan("deploy apply --remove n4", 8)
    assert result["unlisted"][0]["outcome"] == "skipped" and pid(4) == before, result
    assert is_admitted("registrar@nghe-an", 4)
    on(5, "systemctl start ssh")
    result = banyan("deploy apply --remove n4")
    assert result["unlisted"][0]["outcome"] == "done" and is_admitted("registrar@nghe-an", 5), result
    until("exit of the old member", lambda: pid(4) == 0)


def moved():
    """A closed HTTP port is reported, and a voter whose address has changed is restarted."""
    cluster()
    sh("ip rule add to 192.0.2.1 ipproto tcp dport 7601 blackhole")
    warnings = {it["node"]: it["warnings"] for it in banyan("deploy plan")["nodes"] if it["warnings"]}
    assert list(warnings) == ["n1"] and "192.0.2.1:7601" in warnings["n1"][0], warnings
    sh("ip rule delete to 192.0.2.1 ipproto tcp dport 7601 blackhole")

    before = pids(1, 3)
    sh("ip -n h2 address delete 192.0.2.2/24 dev eth0; ip -n h2 address add 192.0.2.12/24 dev eth0")
    edit('"192.0.2.2"', '"192.0.2.12"')
    result = banyan("deploy apply")
    assert "restart" in result["nodes"][1]["actions"] and result["check"]["healthy"] and pids(1, 3) == before, result
    assert "192.0.2.12:" in pathlib.Path("pki/contexts.toml").read_text()
