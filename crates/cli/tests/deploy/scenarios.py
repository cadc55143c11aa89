"""Deploys, changes and drills clusters on the lab's hosts. Run it with `make test-deploy`."""
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
import uuid
import zipfile

ROOT = pathlib.Path(__file__).resolve().parents[4]
LAB, PACKAGES = (pathlib.Path(os.environ[name]) for name in ("LAB", "LAB_PACKAGES"))
RELEASE = "c180d97e"
VOTERS = (1, 2, 3)
PROVINCES = {4: ("nghe-an", "40"), 5: ("ha-tinh", "42"), 6: ("thanh-hoa", "38")}
STORES = """
backup.url = "s3://backups/banyan"
backup.endpoint = "https://192.0.2.100:9000"
backup.credentials_file = "secrets/s3.credentials"
images.key_file = "secrets/images.key"
""" + "".join(
    f'images.sites.{site} = {{ endpoint = "https://192.0.2.100:9000", bucket = "{site}", '
    'region = "us-east-1", credentials_file = "secrets/s3.credentials" }\n'
    for site in ("central", "recovery")
)


def sh(line, code=0):
    done = subprocess.run(["bash", "-ec", line], text=True, capture_output=True, stdin=subprocess.DEVNULL, timeout=900, check=False)
    assert done.returncode == code, f"{line}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr * bool(code)


def banyan(arguments, code=0):
    return json.JSONDecoder().raw_decode(sh(f"banyan --json {arguments}", code))[0]


def on(host, line):
    return subprocess.check_output(["lab", "on", str(host), line], text=True).strip()


def until(what, test, seconds=90):
    end = time.monotonic() + seconds
    while not test():
        assert time.monotonic() < end, f"no {what} within {seconds} s"
        time.sleep(0.2)


def step(text):
    print(f"{time.strftime('%T')} {text}")


def edit(old, new):
    text = pathlib.Path("topology.toml").read_text()
    assert old in text, old
    pathlib.Path("topology.toml").write_text(text.replace(old, new))


def append(name, text):
    with open(name, "a") as file:
        file.write(text)


def province(host):
    site, code = PROVINCES[host]
    return (f'\n[[sites]]\nname = "{site}"\ntitle = "{site}"\nrole = "province"\nprovince = "{code}"\n'
            f'address = "192.0.2.{host}"\n[[nodes]]\nid = {host}\nname = "n{host}"\nsite = "{site}"\nrole = "learner"\n')


def begin(name, topology, *hosts):
    (LAB / name).mkdir(mode=0o700)
    os.chdir(LAB / name)
    pathlib.Path("topology.toml").write_text(re.sub(r"127\.0\.(\d)\.1", r"192.0.2.\1", topology))
    sh(f"lab boot {' '.join(map(str, hosts))}")


def pid(host):
    return int(on(host, f"systemctl show --value -p MainPID banyand@n{host}"))


def pids(*hosts):
    return [pid(host) for host in hosts]


def outcomes(result):
    return {it["node"]: it["outcome"] for it in result["nodes"] if it["outcome"] != "unchanged"}


def problems(result, node):
    return " ".join(next(it for it in result["nodes"] if it["node"] == node)["problems"])


def nothing_changes(*hosts):
    before = pids(*hosts)
    result = banyan("deploy apply")
    assert not outcomes(result) and not result["created"], result
    assert pids(*hosts) == before


def request(address, path, body=None, key=None, who="centre@central"):
    tls = ssl.create_default_context(cafile="pki/server-ca.pem")
    tls.load_cert_chain(f"pki/clients/{who}.pem", f"pki/clients/{who}.key")
    link = http.client.HTTPSConnection(address, context=tls, timeout=10)
    headers = {"Content-Type": "application/json", "Idempotency-Key": key or str(uuid.uuid4())}
    try:
        link.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        reply = link.getresponse()
        return reply.status, reply.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        link.close()


def birth(code="40", ward="16681"):
    number = uuid.uuid4().hex[:12]
    given = "".join("abcdeghiklmnopqt"[int(it, 16)] for it in number).title()
    place = {"province": code, "ward": ward}
    return {"command": {
        "office": f"HT.{code}", "legal_basis": "birth_registration", "document": {"kind": "birth_certificate", "number": number},
        "register_birth": {"name": {"family": "Lô", "middle": "Văn", "given": given}, "birth_date": "2004-05-06", "sex": "male",
                           "ethnicity": "01", "nationalities": ["VN"], "native_place": place, "birth_registration_place": place}}}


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


def start_s3():
    folder = LAB / "s3"
    folder.mkdir()
    new = f"cd {folder}; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -config /dev/null -days 2"
    sh(f"{new} -subj /CN=ca -keyout ca.key -out ca.crt -addext basicConstraints=critical,CA:TRUE")
    sh(f"{new} -subj /CN=s3 -keyout s3.key -out s3.pem -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:192.0.2.100")
    identity = {"name": "test", "actions": ["Admin"], "credentials": [{"accessKey": "test-id", "secretKey": "test-secret"}]}
    (folder / "s3.json").write_text(json.dumps({"identities": [identity]}))
    server = ("weed server -dir=. -ip=127.0.0.1 -ip.bind=0.0.0.0 -master.telemetry=false -master.peers=none -volume.max=64 "
              "-master.volumeSizeLimitMB=64 -volume.minFreeSpace=0 -s3 -s3.port=9000 -s3.port.iceberg=0 -s3.config=s3.json "
              "-s3.cert.file=s3.pem -s3.key.file=s3.key")
    subprocess.Popen(server.split(), cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def has_buckets():
        commands = "".join(f"s3.bucket.create -name {it}\n" for it in ("backups", "central", "recovery")) + "s3.bucket.list\n"
        shell = ["timeout", "10", "weed", "shell", "-master=127.0.0.1:9333"]
        return "recovery\t" in subprocess.run(shell, input=commands, text=True, capture_output=True, check=False).stdout

    until("S3 buckets", has_buckets)
    return folder / "ca.crt"


def follow_the_old_guide(authority):
    def released(path):
        return sh(f"git -C {ROOT} show {RELEASE}:cluster/{path}")

    nodes = (*VOTERS, 4)
    begin("adopted", released("three-sites.toml") + province(4), *nodes, 5, 6)
    pathlib.Path("control").write_text(released("control/systemd.sh"))
    sh("chmod +x control; mkdir secrets; openssl rand -hex 32 >secrets/backup.key; openssl rand -hex 32 >secrets/images.key")
    append("secrets/s3.credentials", "aws_access_key_id = test-id\naws_secret_access_key = test-secret\n")
    old = os.environ["OLD_BIN"]
    sh(f"{old}/banyan pki init --dir pki --topology topology.toml")
    for host in (*nodes, 5):
        sh(f"ssh 192.0.2.{host} 'sudo tee /usr/local/share/ca-certificates/s3.crt; sudo update-ca-certificates' <{authority}")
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
    follow_the_old_guide(authority)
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
    stores = STORES.replace("s3.credentials", "province.credentials", 1)
    append("topology.toml", f'{province(5)}\n[deploy.sites.ha-tinh]{stores}backup.ca_file = "secrets/s3-ca.pem"\n')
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
    sh("lab destroy 1 2 3 4 5")


def new():
    """The deployment guide on bare hosts, and what happens to them later."""
    begin("new", (ROOT / "cluster/three-sites.toml").read_text() + province(4), *VOTERS, 4)
    shutil.copy(next(PACKAGES.glob("new/*.deb")), ".")

    step("the plan finds a taken port and a link that is blocked in one direction")
    on(2, "systemd-run --quiet --unit other systemd-socket-activate --listen 7602 true")
    sh("ip -n h4 rule add ipproto tcp dport 7401 blackhole")
    plan = banyan("deploy apply", 5)
    assert "port 7602" in problems(plan, "n2") and "cannot reach n1" in problems(plan, "n4"), plan
    assert not os.path.exists("pki") and "banyan" not in on(1, "ls /etc")
    on(2, "systemctl stop other")
    sh("ip -n h4 rule delete ipproto tcp dport 7401 blackhole")

    step("the guide's commands")
    sh("banyan deploy plan; banyan deploy apply; banyan drill run site-down --down 3 --clients 2; banyan drill verify")
    nothing_changes(*VOTERS, 4)
    assert on(4, "cd /etc/banyan; ls keys pki/nodes").split() == ["keys:", "n4.key", "pki/nodes:", "n4"]

    step("renewed certificates keep a balancer's name, and restart nothing")
    before = pids(*VOTERS, 4)
    edit('role = "central"', 'role = "central"\nserver_names = ["192.0.2.100"]')
    assert outcomes(banyan("deploy apply")) == {"n1": "done"}
    edit('\nserver_names = ["192.0.2.100"]', "")
    sh("banyan pki renew --all --dir pki; banyan deploy apply")
    assert pids(*VOTERS, 4) == before
    example = (ROOT / "cluster/haproxy.cfg").read_text().replace("/etc/haproxy", f"{os.getcwd()}/pki")
    pathlib.Path("haproxy.cfg").write_text(re.sub(r" *server n[23] .*\n", "", example))
    balancer = subprocess.Popen(["haproxy", "-db", "-q", "-f", "haproxy.cfg"])
    until("response through haproxy", lambda: request("192.0.2.100:443", "/metrics", who="operator@central")[0] == 200)
    balancer.terminate()
    assert [it["targets"] for it in banyan("deploy targets")] == [[f"192.0.2.{it}:760{it}"] for it in (*VOTERS, 4)]

    step("the client ports change, and a taken one is refused")
    edit('name = "n2"', 'name = "n2"\nhttp_port = 22')
    assert "port 22" in problems(banyan("deploy plan", 8), "n2")
    edit("\nhttp_port = 22", "")
    edit("client = 7500", "client = 8500")
    sh("banyan deploy apply; banyan cluster check")
    assert ":750" not in pathlib.Path("pki/contexts.toml").read_text()

    step("a host starts its node when the workstation dies in a drill")
    drill = subprocess.Popen(["unshare", "--pid", "--fork", "--kill-child", "banyan", "drill", "run", "node-down", "n2", "--down", "5"], stderr=subprocess.DEVNULL)
    until("kill", lambda: pid(2) == 0)
    drill.kill()
    drill.wait()
    until("restart", lambda: pid(2) != 0, 120)
    until("healthy cluster", lambda: sh("banyan cluster check >/dev/null && echo healthy || true"))
    before = pid(2)
    drill = subprocess.Popen(["banyan", "drill", "run", "node-down", "n3", "--down", "60"], stderr=subprocess.DEVNULL)
    until("kill", lambda: pid(3) == 0)
    drill.terminate()
    assert drill.wait() == 5 and pid(2) == before and pid(3) != 0

    step("a voter whose start ended in a fatal error is started again only with another setting")
    overrides = "/run/systemd/system/banyand@n3.service.d"
    on(3, f"""mkdir -p {overrides}; printf '[Service]\\nExecStart=\\nExecStart=sh -c "exit 10"\\n' >{overrides}/fatal.conf""")
    on(3, "systemctl daemon-reload; systemctl restart banyand@n3 || true")
    until("exit", lambda: pid(3) == 0)
    on(3, f"rm {overrides}/fatal.conf; systemctl daemon-reload")
    assert "fatal error" in problems(banyan("deploy plan", 8), "n3")
    append("topology.toml", '\n[deploy.nodes.n3]\nlog.level = "warn"\n')
    assert outcomes(banyan("deploy apply")) == {"n3": "done"} and pid(3) != 0

    step("a voter without its disk is not started, and the others then are not restarted")
    on(3, "systemctl stop banyand@n3; mv /var/lib/banyan/n3 /var/lib/banyan/unmounted")
    before = pids(1, 2)
    edit("[deploy.settings]", '[deploy.settings]\nlog.format = "json"')
    result = banyan("deploy apply", 5)
    assert "no data" in problems(result, "n3") and "would remain" in problems(result, "n1") + problems(result, "n2"), result
    assert pids(1, 2, 3) == [*before, 0] and on(3, "ls /var/lib/banyan") == "unmounted"
    on(3, "mv /var/lib/banyan/unmounted /var/lib/banyan/n3")
    sh("banyan deploy apply")

    step("a province on a new machine needs a new ID, and the old member goes only when asked")
    key = pathlib.Path("keys/n1.key").read_text()
    append("keys/n1.key", "0" * 64)
    sh("lab destroy 4; lab boot 4")
    assert "new id" in problems(banyan("deploy apply", 8), "n4") and pid(4) == 0
    edit("id = 4", "id = 14")
    assert "--remove n4" in problems(banyan("deploy apply", 8), "n4")
    sh("banyan deploy apply --remove n4 --ignore-outbox")
    assert on(1, "cat /etc/banyan/keys/n1.key") == key.strip()
    assert banyan("digest --wait 60")["equal"]
    nothing_changes(*VOTERS, 4)
    sh("lab destroy 1 2 3 4")


def image():
    """The container image runs a node. Its base is the lab's Debian, since the lab has no registry."""
    (LAB / "image/etc").mkdir(parents=True)
    os.chdir(LAB / "image/etc")
    buildah = f"buildah --root {LAB}/image/store --runroot {LAB}/image/run --storage-driver vfs"
    sh(f"""base=$({buildah} from scratch); {buildah} add --quiet $base {os.environ["LAB_BASE"]} /
        {buildah} config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin $base; {buildah} commit --quiet --rm $base localhost/base
        {buildah} build --pull-never --from localhost/base --isolation chroot -t banyan -f {ROOT}/cluster/package/Containerfile {PACKAGES}/new""")
    example = (ROOT / "cluster/three-sites.toml").read_text().replace('"site"', '"none"')
    sections = [it for it in example.split("\n\n") if not re.search("recovery|da-nang", it)]
    pathlib.Path("topology.toml").write_text("\n\n".join(sections))
    sh(f"""cp {ROOT}/cluster/package/node.toml .; mkdir secrets; openssl rand -hex 32 >secrets/backup.key
        banyan pki init --dir pki --topology topology.toml; banyand new-key --config node.toml; chown -R 10001 .""")
    container = sh(f"{buildah} from --pull-never --ulimit nofile=20000:20000 localhost/banyan").strip()
    config = json.loads(sh(f"{buildah} inspect --type image localhost/banyan"))["OCIv1"]["config"]
    run = f"{buildah} run --isolation chroot -v {os.getcwd()}:/etc/banyan:ro {container} --"
    node = subprocess.Popen([*run.split(), *config["Entrypoint"], *config["Cmd"], "--first-start"], stderr=subprocess.DEVNULL)
    sh("banyan cluster init --wait 120")
    status, text = request("127.0.1.1:7601", "/api/v1/commands", birth())
    assert status == 200, text
    assert [it.stat().st_uid for it in LAB.glob("image/store/*/*/userdata/buildah-volumes/*/n1/identity.json")] == [10001]
    node.terminate()


SCENARIOS = {it.__name__: it for it in (new, adopted, image)}
for name in sys.argv[1:] or SCENARIOS:
    step(f"{name}: {SCENARIOS[name].__doc__}")
    SCENARIOS[name]()
step("passed")
