//! The programs that the commands need from the system. This is their only list: the workflows ask
//! `cargo xtask packages`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, bail};
use xshell::{Shell, cmd};

use crate::install::on_path;
use crate::job;
use crate::site::NPM;

/// A program that a command needs, with how to find and install it.
pub(crate) struct Need {
    name: &'static str,
    /// The Debian packages that provide it.
    packages: &'static [&'static str],
    /// Whether Ubuntu has those packages too. It has its browsers only as snaps.
    ubuntu_has_them: bool,
    /// How to get it where there are no such packages.
    install_hint: &'static str,
    /// Returns what identifies the installed version, or `None` if no usable one is installed.
    pub(crate) version: fn(&Shell) -> Option<String>,
}

/// The compiler for Lua, the allocator and TLS.
pub(crate) const C_COMPILER: Need = Need {
    name: "a C compiler",
    packages: &["gcc", "libc6-dev"],
    ubuntu_has_them: true,
    install_hint: "install GCC or Clang, or set CC",
    // Assume a compiler on Windows: Rust itself needs Visual Studio's, which is not on the path.
    version: |_| {
        let found = find("CC", &["cc"]).map(|file| identity(&file));
        found.or_else(|| cfg!(windows).then(String::new))
    },
};

/// Node.js has no packages here, because those of Debian 12 and Ubuntu 24.04 are too old.
pub(crate) const NODE: Need = Need {
    name: "Node.js 26 or later, with npm",
    packages: &[],
    ubuntu_has_them: false,
    install_hint: "get it from nodejs.org",
    version: |sh| {
        let node = cmd!(sh, "node --version").read().ok()?;
        let npm = cmd!(sh, "{NPM} --version").read().ok()?;
        is_at_least(&node, [26, 0]).then(|| format!("{node} {npm}"))
    },
};

/// Python, for the clients in `server/tests/clients`.
pub(crate) const PYTHON: Need = Need {
    name: "Python 3.10 or later, with venv",
    packages: &["python3-venv"],
    ubuntu_has_them: true,
    install_hint: "get it from python.org",
    version: |sh| {
        // Import `ensurepip`, because on Debian `venv` can be imported even without `python3-venv`.
        let script = "import ensurepip, platform; print(platform.python_version())";
        let version = cmd!(sh, "python3 -c {script}").ignore_stderr().read();
        version.ok().filter(|text| is_at_least(text, [3, 10]))
    },
};

/// Go, for the adapter of `test-raft --new go-6.5840`. The Go of Debian 12 and of Ubuntu 24.04 is
/// too old.
pub(crate) const GO: Need = Need {
    name: "Go 1.25 or later, or micromamba to install it with",
    packages: &[],
    ubuntu_has_them: false,
    install_hint: "get it from go.dev",
    version: |sh| go_version(sh).or_else(|| identities(&["micromamba"])),
};

/// Returns the version of Go, if it is recent enough.
pub(crate) fn go_version(sh: &Shell) -> Option<String> {
    let version = cmd!(sh, "go env GOVERSION").ignore_stderr().read().ok();
    version.filter(|text| is_at_least(text.trim_start_matches("go"), [1, 25]))
}

pub(crate) const REDIS: Need = Need {
    name: "redis-server, redis-cli and redis-benchmark",
    packages: &["redis-server", "redis-tools"],
    ubuntu_has_them: true,
    install_hint: "install Redis",
    version: |_| identities(&["redis-server", "redis-cli", "redis-benchmark"]),
};

pub(crate) const ETCD: Need = Need {
    name: "etcd",
    packages: &["etcd-server"],
    ubuntu_has_them: true,
    install_hint: "get it from etcd.io",
    version: |_| identities(&["etcd"]),
};

/// The compiler for raft-rs's messages. raft-rs brings its own except on macOS with ARM, and
/// refuses releases after 21.
pub(crate) const PROTOC: Need = Need {
    name: "protoc 3, for raft-rs",
    packages: &[],
    ubuntu_has_them: false,
    install_hint: "get release 21.12 from github.com/protocolbuffers/protobuf, and set PROTOC to its file",
    version: |sh| {
        if !cfg!(all(target_os = "macos", target_arch = "aarch64")) {
            return Some("built in".into());
        }
        let protoc = env::var_os("PROTOC").unwrap_or("protoc".into());
        let version = cmd!(sh, "{protoc} --version").read().ok();
        version.filter(|text| text.starts_with("libprotoc 3."))
    },
};

/// Debian's package with the fonts that the playground's tests expect.
pub(crate) const FONTS: &str = "fonts-liberation";

/// The variable that names the browser for the playground's tests.
pub(crate) const CHROMIUM_PATH: &str = "CHROMIUM_PATH";

pub(crate) const CHROMIUM: Need = Need {
    name: "Chromium or Chrome, with ChromeDriver",
    packages: &["chromium", "chromium-driver", FONTS],
    ubuntu_has_them: false,
    install_hint: "install both, or set CHROMIUM_PATH and CHROMEDRIVER to their files",
    version: |_| {
        let browser = find(CHROMIUM_PATH, &[]).or_else(|| chromiums().into_iter().next())?;
        Some(identity(&browser) + &identity(&chromedriver().ok()?))
    },
};

pub(crate) const FIREFOX: Need = Need {
    name: "Firefox",
    packages: &["firefox-esr"],
    ubuntu_has_them: false,
    install_hint: "install it, or set FIREFOX_PATH to its file",
    version: |_| Some(identity(&firefox().ok()?)),
};

pub(crate) const MINGW_GCC: &str = "x86_64-w64-mingw32-gcc";

pub(crate) const MINGW: Need = Need {
    name: "a C compiler for Windows",
    packages: &["gcc-mingw-w64-x86-64-win32"],
    ubuntu_has_them: true,
    install_hint: "install MinGW-w64",
    version: |_| identities(&[MINGW_GCC]),
};

pub(crate) const WINE: Need = Need {
    name: "Wine",
    packages: &["wine", "wine64"],
    ubuntu_has_them: true,
    install_hint: "get it from winehq.org",
    version: |_| identities(&["wine"]),
};

/// micromamba installs the releases of Redis that the tests compare with, and a Python for Windows.
pub(crate) const MICROMAMBA: Need = Need {
    name: "micromamba",
    packages: &[],
    ubuntu_has_them: false,
    install_hint: "get it from mamba.readthedocs.io",
    version: |_| identities(&["micromamba"]),
};

/// Returns each Chromium, Chrome and Edge on the path or in its usual place.
pub(crate) fn chromiums() -> Vec<PathBuf> {
    let names = [
        "chromium",
        "chromium-browser",
        "google-chrome",
        "google-chrome-stable",
        "microsoft-edge",
    ];
    let applications = [
        "Chromium.app/Contents/MacOS/Chromium",
        "Google Chrome.app/Contents/MacOS/Google Chrome",
        "Microsoft Edge.app/Contents/MacOS/Microsoft Edge",
        "Chromium/Application/chrome.exe",
        "Google/Chrome/Application/chrome.exe",
        "Microsoft/Edge/Application/msedge.exe",
    ];
    let found = names.map(|name| on_path(&[name])).into_iter();
    found
        .chain(applications.map(application))
        .flatten()
        .collect()
}

/// Looks for a file in the directories where macOS and Windows install applications.
fn application(file: &str) -> Option<PathBuf> {
    let macos = [Some("/".into()), env::home_dir()].map(|top| Some(top?.join("Applications")));
    let windows = ["ProgramFiles", "ProgramFiles(x86)", "LOCALAPPDATA"];
    let windows = windows.map(|name| env::var_os(name).map(PathBuf::from));
    let directories = macos.into_iter().chain(windows).flatten();
    directories
        .map(|directory| directory.join(file))
        .find(|path| path.is_file())
}

pub(crate) fn chromedriver() -> Result<PathBuf> {
    find("CHROMEDRIVER", &["chromedriver"]).context("ChromeDriver is missing")
}

pub(crate) fn firefox() -> Result<PathBuf> {
    find("FIREFOX_PATH", &["firefox-esr", "firefox"])
        .or_else(|| application("Firefox.app/Contents/MacOS/firefox"))
        .context("Firefox is missing")
}

fn find(variable: &str, names: &[&str]) -> Option<PathBuf> {
    let given = env::var_os(variable).map(PathBuf::from);
    given.or_else(|| on_path(names))
}

/// Identifies a program's version by its file's path, size and time. Asking the program would open
/// a window if it is a browser on Windows.
pub(crate) fn identity(program: &Path) -> String {
    let facts = fs::metadata(program).map(|file| (file.len(), file.modified().ok()));
    format!("{} {:?}", program.display(), facts.ok())
}

/// Identifies these programs, if all of them are on the path.
fn identities(names: &[&str]) -> Option<String> {
    let find = |name: &&str| Some(identity(&on_path(&[name])?));
    names.iter().map(find).collect()
}

/// Checks that the needed programs exist. If run as root, installs missing packages. The error
/// lists all that is still missing, and the command that installs it.
pub(crate) fn require(sh: &Shell, needs: &[&Need]) -> Result<()> {
    let system = System::current();
    let mut lacking = missing(sh, needs);
    let names = system.packages(&lacking);
    if !names.is_empty() {
        let has_installed = install_as_root(sh, &names)?;
        if has_installed {
            lacking = missing(sh, needs);
        }
    }
    if !lacking.is_empty() {
        bail!(system.report(&lacking));
    }
    Ok(())
}

/// Prints the missing packages in one line, for `apt-get install`.
pub(crate) fn print_missing(sh: &Shell, needs: &[&Need]) {
    println!(
        "{}",
        System::current().packages(&missing(sh, needs)).join(" ")
    );
}

fn missing<'a>(sh: &Shell, needs: &[&'a Need]) -> Vec<&'a Need> {
    let mut seen = BTreeSet::new();
    let needs = needs.iter().copied().filter(|need| seen.insert(need.name));
    needs.filter(|need| (need.version)(sh).is_none()).collect()
}

/// Installs packages with `apt-get`. Returns false if the user is not root, or the system lacks
/// Debian's packages.
pub(crate) fn install_as_root(sh: &Shell, packages: &[&str]) -> Result<bool> {
    if System::current() == System::Other || cmd!(sh, "id -u").read()? != "0" {
        return Ok(false);
    }
    job::run(
        "Updating the list of system packages",
        cmd!(sh, "apt-get update --quiet"),
    )?;
    let install = cmd!(sh, "apt-get install --quiet --yes --no-install-recommends");
    let install = install.env("DEBIAN_FRONTEND", "noninteractive");
    job::run(
        &format!("Installing {}", packages.join(", ")),
        install.args(packages),
    )?;
    Ok(true)
}

/// A family of operating systems. Each includes the systems that are derived from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum System {
    Debian,
    Ubuntu,
    Other,
}

impl System {
    fn current() -> System {
        System::of(&fs::read_to_string("/etc/os-release").unwrap_or_default())
    }

    fn of(os_release: &str) -> System {
        let is = |name| {
            let mut lines = os_release.lines();
            lines.any(|line| line.starts_with("ID") && line.contains(name))
        };
        if is("ubuntu") {
            System::Ubuntu
        } else if is("debian") {
            System::Debian
        } else {
            System::Other
        }
    }

    fn packages(self, needs: &[&Need]) -> Vec<&'static str> {
        let is_packaged = |need: &&&Need| match self {
            System::Debian => true,
            System::Ubuntu => need.ubuntu_has_them,
            System::Other => false,
        };
        let packaged = needs.iter().filter(is_packaged);
        packaged.flat_map(|need| need.packages).copied().collect()
    }

    fn report(self, missing: &[&Need]) -> String {
        let mut text = "this command needs programs that are missing:\n".to_owned();
        for need in missing {
            text += &if self.packages(&[need]).is_empty() {
                format!("  - {}: {}\n", need.name, need.install_hint)
            } else {
                format!("  - {}\n", need.name)
            };
        }
        let packages = self.packages(missing).join(" ");
        if !packages.is_empty() {
            text += &format!(
                "Install the packages with:\n  sudo apt-get update && sudo apt-get install {packages}\n"
            );
        }
        text
    }
}

/// Compares a version like `v26.1.0` or `3.11.2` with a major and a minor number.
fn is_at_least(version: &str, least: [u32; 2]) -> bool {
    let numbers = version.trim_start_matches('v').split('.');
    numbers
        .map_while(|number| number.parse::<u32>().ok())
        .ge(least)
}

#[cfg(test)]
mod tests {
    use super::{FIREFOX, NODE, PYTHON, REDIS, System, is_at_least};

    #[test]
    fn one_command_installs_all_that_the_system_has_packages_for() {
        let report =
            |os_release| System::of(os_release).report(&[&NODE, &PYTHON, &REDIS, &FIREFOX]);
        let command = "apt-get install python3-venv redis-server redis-tools";
        let debian = report("ID=debian");
        assert!(debian.ends_with(&format!("{command} firefox-esr\n")));
        assert!(debian.contains("nodejs.org"));
        let ubuntu = report("ID=ubuntu\nID_LIKE=debian");
        assert!(ubuntu.ends_with(&format!("{command}\n")));
        assert!(ubuntu.contains("FIREFOX_PATH"));
        let other = report("ID=fedora");
        assert!(!other.contains("apt-get") && other.contains("install Redis"));
    }

    #[test]
    fn versions_are_compared_by_their_numbers() {
        for version in ["v26.0.0", "v26.15.1", "v100.0.0"] {
            assert!(is_at_least(version, [26, 0]), "{version}");
        }
        for version in ["v25.9.0", "v8.0.0", ""] {
            assert!(!is_at_least(version, [26, 0]), "{version}");
        }
    }
}
