"""Many hosts, whose SSH ports only a jump host can reach."""
import re
import shutil

from harness import (
    LAB,
    PACKAGES,
    ROOT,
    VOTERS,
    append,
    banyan,
    begin,
    edit,
    on,
    outcomes,
    pids,
    province,
    sh,
    step,
)

HOSTS = range(1, 21)
JUMP = 40


def fleet():
    """Twenty hosts are set up and changed through a jump host with OpenSSH's defaults."""
    codes = re.findall(r'^province = "(\d+)"', (ROOT / "cluster/national.toml").read_text(), re.MULTILINE)
    provinces = "".join(province(host, (f"p{codes[host]}", codes[host])) for host in HOSTS if host not in VOTERS)
    begin("fleet", (ROOT / "cluster/three-sites.toml").read_text() + provinces, *HOSTS, JUMP)
    shutil.copy(next(PACKAGES.glob("new/*.deb")), ".")
    # The hosts share this machine's processors.
    edit("heartbeat_ms = 100\nelection_min_ms = 500\nelection_max_ms = 1000", "heartbeat_ms = 400\nelection_min_ms = 2000\nelection_max_ms = 4000")
    assert "maxstartups 10:30:100" in on(JUMP, "sshd -T")
    append(LAB / "ssh/ssh_config", f"Host * !192.0.2.{JUMP}\nProxyJump 192.0.2.{JUMP}\n")
    sh("ip rule add to 192.0.2.0/27 ipproto tcp dport 22 blackhole; ssh -oProxyJump=none 192.0.2.1 true", 255)
    everywhere = {f"n{host}": "done" for host in HOSTS}

    step("the cluster is formed")
    assert outcomes(banyan("deploy apply")) == everywhere

    step("a setting restarts every node, and every host records the rollout")
    before = pids(*HOSTS)
    edit("[deploy.settings]", '[deploy.settings]\nlog.level = "warn"')
    result = banyan("deploy apply")
    assert outcomes(result) == everywhere and result["check"]["healthy"], result
    assert all(old != new for old, new in zip(before, pids(*HOSTS), strict=True))
    assert {on(host, "wc -l </etc/banyan/.deploy/rollouts") for host in HOSTS} == {"2"}
    assert "MaxStartups" not in on(JUMP, "journalctl --unit ssh")
