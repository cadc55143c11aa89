"""The deployment guide on bare hosts, and the container image."""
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
    until,
)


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
    until("expiry of the drill lock", lambda: "lock" not in banyan("drill status"), 240)
    assert banyan("drill status node-down")["results"][0]["outcome"] == "unfinished"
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
