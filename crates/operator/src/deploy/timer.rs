//! The systemd timer that runs the drills that are due.
//!
//! It runs on the workstation, as the account that installs it. That account already has the keys
//! and the SSH access that a drill needs, so no node gets them, and no drill kills its own runner.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use nix::unistd::{Uid, User};

use super::error::unreadable;
use super::settings::Settings;
use super::{DeployError, Window};

const UNITS: &str = "/etc/systemd/system";
/// systemd ignores keys that begin with `X-`.
const WINDOW_KEY: &str = "X-Window=";

/// Plans a drill as the service would run it, without a terminal or an SSH agent.
const TRY: &str = r#"systemd-run --quiet --wait --pipe --collect --uid="$1" --working-directory="$2" "$3" drill plan slow-disk --dir ."#;
const INSTALL: &str = r#"umask 022
printf %s "$3" >"$1/$2.service"
printf %s "$4" >"$1/$2.timer"
systemctl daemon-reload
systemctl enable --quiet "$2.timer"
systemctl restart "$2.timer""#;
/// A drill that is running finishes.
const REMOVE: &str = r#"systemctl disable --quiet --now "$2.timer"
rm -f "$1/$2.timer" "$1/$2.service"
systemctl daemon-reload"#;

/// The timer of one cluster on this machine, whether or not it is installed.
#[derive(Debug)]
pub struct Timer {
    name: String,
    directory: String,
    program: String,
    user: String,
}

/// Refuses the characters that a unit file would interpret.
fn plain(path: io::Result<PathBuf>) -> Result<String, DeployError> {
    let path = path.map_err(|error| DeployError::Failed(error.to_string()))?;
    let is_special = |it: char| it.is_control() || "\"'\\%$".contains(it);
    let text = path
        .to_str()
        .filter(|it| !it.contains(is_special) && !it.ends_with(' '));
    text.map(str::to_owned).ok_or_else(|| {
        let path = path.display();
        DeployError::Invalid(format!(
            "a systemd unit cannot name {path}; use a path without quotes, \\, % or $"
        ))
    })
}

impl Timer {
    /// The timer for the deployment in `directory`.
    ///
    /// # Errors
    /// [`DeployError`].
    pub fn of(directory: &Path) -> Result<Self, DeployError> {
        let settings = Settings::load(directory)?;
        let uid = Uid::effective();
        let user = User::from_uid(uid).ok().flatten();
        Ok(Self {
            name: format!("banyan-drills-{}", settings.topology.cluster()),
            directory: plain(directory.canonicalize())?,
            program: plain(std::env::current_exe())?,
            user: user.map_or_else(|| uid.to_string(), |it| it.name),
        })
    }

    /// The name of both units, without its suffix.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The window of the installed timer.
    ///
    /// # Errors
    /// Its file is unreadable, or states no window.
    pub fn installed(&self) -> Result<Option<Window>, DeployError> {
        let path = Path::new(UNITS).join(format!("{}.timer", self.name));
        let text = match fs::read_to_string(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => read.map_err(|error| unreadable(&path, error))?,
        };
        let foreign = || DeployError::Invalid(format!("{} states no window", path.display()));
        window_in(&text).map(Some).ok_or_else(foreign)
    }

    /// Whether systemd will start the service.
    pub fn is_active(&self) -> bool {
        let unit = format!("{}.timer", self.name);
        let asked = Command::new("systemctl")
            .args(["is-active", &unit])
            .output();
        asked.is_ok_and(|it| it.status.success())
    }

    /// The service's file and the timer's.
    pub fn units(&self, window: &Window) -> [String; 2] {
        let Self {
            directory,
            program,
            user,
            ..
        } = self;
        let head = "# Written by `banyan deploy schedule`.\n[Unit]\nDescription=Banyan drills that are due";
        let service = format!(
            "{head}\n\n[Service]\nType=exec\nUser={user}\nWorkingDirectory={directory}\n\
             ExecStart=\"{program}\" drill due --dir . --window \"{window}\"\n\
             RuntimeMaxSec={}\n\
             # After SIGTERM, the drill restores the nodes, for which it needs its children.\n\
             KillMode=mixed\nTimeoutStopSec=15min\n",
            window.seconds()
        );
        let timer = format!(
            "{head}\n{WINDOW_KEY}{window}\n\n[Timer]\nOnCalendar={}\nAccuracySec=1s\n\
             Persistent=false\n\n[Install]\nWantedBy=timers.target\n",
            window.calendar()
        );
        [service, timer]
    }

    /// Installs or replaces the timer, if the service could reach the cluster and its hosts.
    ///
    /// # Errors
    /// [`DeployError::Unreachable`] if it could not, and then nothing has changed.
    pub fn install(&self, window: &Window) -> Result<(), DeployError> {
        as_root(TRY, &[&self.user, &self.directory, &self.program]).map_err(|cause| {
            DeployError::Unreachable(format!(
                "nothing was scheduled, because a systemd service of {} could not plan a drill; it needs a healthy cluster, and an SSH key that works without an agent or a passphrase: {cause}",
                self.user
            ))
        })?;
        let [service, timer] = self.units(window);
        as_root(INSTALL, &[UNITS, &self.name, &service, &timer]).map_err(DeployError::Failed)
    }

    /// Removes the installed timer.
    ///
    /// # Errors
    /// [`DeployError::Failed`].
    pub fn remove(&self) -> Result<(), DeployError> {
        as_root(REMOVE, &[UNITS, &self.name]).map_err(DeployError::Failed)
    }
}

fn window_in(timer: &str) -> Option<Window> {
    let stated = timer.lines().find_map(|it| it.strip_prefix(WINDOW_KEY));
    stated?.parse().ok()
}

fn as_root(script: &str, arguments: &[&str]) -> Result<(), String> {
    let program = if Uid::effective().is_root() {
        "env"
    } else {
        "sudo"
    };
    let mut command = Command::new(program);
    command
        .args(["sh", "-ec", script, "sh"])
        .args(arguments)
        .stdin(Stdio::null());
    let output = command
        .output()
        .map_err(|error| format!("cannot run {program}: {error}"))?;
    match output.status.success() {
        true => Ok(()),
        false => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_units_state_the_window_and_never_catch_up() {
        let timer = Timer {
            name: "banyan-drills-c".into(),
            directory: "/srv/the registry".into(),
            program: "/usr/bin/banyan".into(),
            user: "lan".into(),
        };
        let window = "Sun 02:00-04:00 +07:00".parse().unwrap();
        let [service, timer] = timer.units(&window);
        assert!(service.contains(
            "drill due --dir . --window \"Sun 02:00-04:00 +07:00\"\nRuntimeMaxSec=7200\n"
        ));
        assert!(timer.contains("OnCalendar=Sat 19:00 UTC\n") && timer.contains("Persistent=false"));
        assert_eq!(window_in(&timer), Some(window));
        plain(Ok("/srv/100%".into())).unwrap_err();
    }
}
