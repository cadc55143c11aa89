"""A cluster that was set up by hand with the previous release."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import time
import uuid
import zipfile

from harness import (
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
    pids,
    problems,
    province,
    request,
    sh,
    start_s3,
    step,
    stores,
    trust_s3,
    until,
)

RELEASE = "c180d97e"
STORES = stores("adopted")


class Office(threading.Thread):
    """Registers births through any voter, and repeats each until it is acknowledged."""

    def __init__(self):
        super().__init__(daemon=True)
        self.ending, self.born, self.longest_pause = threading.Event(), {}, 0
        self.start()

    def run(self):
        tries = 0
        while not self.ending.wait(0.2):
            body, key, began = birth(), str(uuid.uuid4()), time.monotonic()
            while (reply := request(f"192.0.2.{tries % 3 + 1}:760{tries % 3 + 1}", "/api/v1/commands", body, key))[0] != 200:
                tries += 1
                time.sleep(0.05)
            self.born[json.loads(reply[1])["pin"]] = body["command"]["register_birth"]["name"]["given"]
            self.longest_pause = max(self.longest_pause, time.monotonic() - began)

    def nothing_is_lost(self):
        self.ending.set()
        self.join(60)
        assert not self.is_alive() and len(self.born) > 50
        assert banyan("digest --wait 60")["equal"]
        assert {it["persons"] for it in banyan("cluster status")["nodes"]} == {len(self.born)}
        for pin, given in list(self.born.items())[::25]:
            assert given in sh(f"banyan --as centre@central person get {pin} --purpose test")
        step(f"{len(self.born)} births, none lost or doubled; the longest took {self.longest_pause:.1f} s")


def follow_the_old_guide():
    def released(path):
        return sh(f"git -C {ROOT} show {RELEASE}:cluster/{path}")

    nodes = (*VOTERS, 4)
    begin("adopted", released("three-sites.toml").split("\n[deploy")[0] + province(4), *nodes, 5, 6)
    pathlib.Path("control").write_text(released("control/systemd.sh"))
    sh("chmod +x control; mkdir secrets; openssl rand -hex 32 >secrets/backup.key; openssl rand -hex 32 >secrets/images.key")
    append("secrets/s3.credentials", "aws_access_key_id = test-id\naws_secret_access_key = test-secret\n")
    old = os.environ["OLD_BIN"]
    sh(f"{old}/banyan pki init --dir pki --topology topology.toml")
    trust_s3(*nodes, 5)
    for host in nodes:
        config = released("package/node.toml").replace("n1", f"n{host}")
        config = config.replace('[backup]\nkey_file = "secrets/backup.key"\n', "")
        append(f"n{host}.toml", f'backup.key_file = "secrets/backup.key"{STORES}{config}')
        sh(f"ssh 192.0.2.{host} 'cat >old.deb; sudo dpkg -i old.deb' <{next(PACKAGES.glob('old/*.deb'))}")
        sh(f"{old}/banyand new-key --config n{host}.toml")
        sh(f"for verb in push init start; do ./control $verb n{host} 192.0.2.{host}; done")
    sh(f"{old}/banyan --contexts pki/contexts.toml cluster init")


def adopted():
    """A cluster from the guide of release 0.4.0 is adopted, upgraded, extended and drilled under load."""
    authority = start_s3()
    follow_the_old_guide()
    office, before = Office(), pids(*VOTERS)

    step("adopting restarts no voter, and takes the image key and the voters' credentials from the province")
    assert "voters' credentials" in sh("banyan deploy plan", 2)
    sh("cp secrets/s3.credentials secrets/province.credentials; sed -i /^backup.cred/s/s3.cred/province.cred/ n4.toml")
    assert outcomes(banyan("deploy plan")) == {"n4": "pending"}
    assert outcomes(banyan("deploy apply")) == {"n4": "done"}
    assert pids(*VOTERS) == before
    assert on(4, "ls /etc/banyan/secrets").split() == ["backup.key", "province.credentials"]
    nothing_changes(*VOTERS, 4)

    step("a province that is added to release 0.4.0 can write")
    shutil.copy(next(PACKAGES.glob("old/*.deb")), ".")
    append("topology.toml", province(6))
    sh("banyan deploy apply")
    status, text = request("192.0.2.6:7606", "/api/v1/commands", body := birth("38", "14758"), who="registrar@thanh-hoa")
    assert status == 200, text
    office.born[json.loads(text)["pin"]] = body["command"]["register_birth"]["name"]["given"]
    edit(province(6), "")
    sh("banyan deploy apply --remove n6; rm *.deb; lab destroy 6")

    step("an upgrade that is interrupted at a voter resumes, and finalizes nothing")
    shutil.copy(next(PACKAGES.glob("new/*.deb")), ".")
    run = subprocess.Popen(["banyan", "deploy", "apply"], stderr=subprocess.DEVNULL, start_new_session=True)
    until("change at a voter", lambda: any(on(it, "ls /etc/banyan/.deploy 2>&1 || true").count(".restart") for it in VOTERS), 300)
    os.killpg(run.pid, signal.SIGKILL)
    run.wait()
    assert set(outcomes(banyan("deploy apply")).values()) == {"done"}
    version = sh("banyand -V").split()[1]
    assert {it["version"] for it in banyan("cluster status")["nodes"]} == {version}
    assert "Ready to finalize" in sh("banyan upgrade status")
    nothing_changes(*VOTERS, 4)
    sh("banyan upgrade finalize")
    append("topology.toml", f'[deploy]\npackage = "{next(PACKAGES.glob("old/*.deb"))}"\n')
    assert "cannot read this cluster's data" in sh("banyan deploy apply", 2)
    edit("\npackage =", "\n# package =")

    step("the adopted province is reported until it gives up the voters' backup key")
    assert "voters' backup key" in sh("banyan deploy plan")
    append("topology.toml", '[deploy.nodes.n4]\nbackup.key_file = "secrets/backup-provinces.key"\n')
    before = pids(*VOTERS)
    assert "voters' backup key" not in sh("banyan deploy apply")
    assert pids(*VOTERS) == before
    assert on(4, "ls /etc/banyan/secrets").split() == ["backup-provinces.key", "province.credentials"]

    step("a new province that is offline is reported, and done by the next run")
    shutil.copy(authority, "secrets/s3-ca.pem")
    own = STORES.replace("s3.credentials", "province.credentials", 1)
    append("topology.toml", f'{province(5)}\n[deploy.sites.ha-tinh]{own}backup.ca_file = "secrets/s3-ca.pem"\n')
    before = pids(*VOTERS, 4)
    sh("lab dark 5")
    assert "unreachable" in problems(banyan("deploy apply", 8), "n5")
    sh("lab light 5")
    assert outcomes(banyan("deploy apply")) == {"n5": "done"}
    assert pids(*VOTERS, 4) == before
    assert on(5, "ls /etc/banyan/secrets").split() == ["backup-provinces.key", "province.credentials", "s3-ca.pem"]
    status, text = request("192.0.2.5:7605", "/readyz", who="registrar@ha-tinh")
    assert status == 200, text

    step("a bad setting is refused, and one that only fails at the start is rolled back")
    before = pids(*VOTERS, 4, 5)
    append("topology.toml", '[deploy.settings]\nstorage.block_cache = "$(reboot)"\n')
    assert "storage.block_cache" in banyan("deploy apply", 2)["error"]["message"]
    assert pids(*VOTERS, 4, 5) == before
    edit('storage.block_cache = "$(reboot)"', 'listen.http = "203.0.113.1:7600"')
    result = banyan("deploy apply", 1)
    assert sorted(outcomes(result).values()) == ["failed"] + ["pending"] * 4, result
    assert "runs again" in problems(result, "n4") and "203.0.113.1" not in on(4, "cat /etc/banyan/n4.toml")
    assert pids(*VOTERS, 5) == before[:3] + before[4:]
    edit('listen.http = "203.0.113.1:7600"', "")
    nothing_changes(*VOTERS, 4, 5)

    step("the site-down drill passes with a province dark")
    sh("lab dark 5")
    drill = banyan("drill run site-down --down 5 --clients 2")
    assert drill["passed"] and drill["absent"] == ["n5"], drill
    assert drill["drill"]["rto_ms"] <= drill["drill"]["longest_pause_ms"]
    assert banyan("drill verify")["passed"]
    drill = banyan("drill run site-silent --clients 2")
    assert drill["passed"] and drill["absent"] == ["n5"], drill

    step("the report has every node that is online, and no secret or name")
    report = banyan("cluster report --out report.zip", 8)
    assert {it["node"] for it in report["missing"]} == {"n5"}
    with zipfile.ZipFile("report.zip") as archive:
        assert len(archive.namelist()) == 3 + 4 * 4
        text = "".join(archive.read(it).decode() for it in archive.namelist())
    keys = sh("cat keys/* secrets/*.key").split()
    for secret in (*keys, "test-secret", "PRIVATE KEY", *office.born.copy(), *office.born.copy().values()):
        assert secret not in text
    sh("lab light 5")
    office.nothing_is_lost()

    step("the restore drill needs no flag, and the others say what they need")
    sh(f"banyan --as registrar@ha-tinh person get {next(iter(office.born))} --purpose test")
    until("backup", lambda: "last_backup" in banyan("cluster status"), 180)
    os.environ["SSL_CERT_FILE"] = str(authority)
    assert banyan("drill run restore")["passed"]
    assert not [it["conditions"] for it in banyan("cluster status")["nodes"] if it["node"] == "n5" and it["conditions"]]
    for drill in ("run bit-rot", "run rollback", "recover"):
        assert "needs a scratch cluster" in sh(f"banyan drill {drill}", 2)
    assert "drills.cut_links" in sh("banyan drill run partition --down 1", 1)
