//! Reads `samples.txt`, whose first lines explain its notation.

pub(super) struct Table<'a> {
    /// Shell text that precedes each line.
    pub(super) definitions: &'a str,
    pub(super) exemptions: Vec<Exemption<'a>>,
    pub(super) steps: Vec<Step<'a>>,
}

/// Commands that need no sample, or one of their flags.
#[derive(Debug)]
pub(super) struct Exemption<'a> {
    commands: &'a str,
    pub(super) flag: Option<&'a str>,
}

pub(super) struct Step<'a> {
    /// Its line in the file.
    pub(super) number: usize,
    pub(super) line: &'a str,
    /// `None` if the step only prepares a sample.
    pub(super) read: Option<&'a str>,
    /// Pairs of an argument and its `FIELD` or `FIELD=VALUE`.
    pub(super) hints: Vec<(&'a str, &'a str)>,
}

impl<'a> Table<'a> {
    pub(super) fn parse(text: &'a str) -> Self {
        let (definitions, body) = text.split_once("\n--- start\n").unwrap();
        let (mut exemptions, mut steps) = (Vec::new(), Vec::<Step<'_>>::new());
        for (number, line) in (definitions.lines().count() + 2..).zip(body.lines()) {
            let (mark, line) = line.split_at_checked(2).unwrap_or(("# ", ""));
            match mark {
                "# " => {}
                "! " => exemptions.extend(Exemption::parse(line)),
                "$ " | "> " => steps.push(Step {
                    number,
                    line,
                    // A sample without a read finds none of its values.
                    read: (mark == "> ").then_some("true"),
                    hints: Vec::new(),
                }),
                "< " => steps.last_mut().unwrap().read = Some(line),
                "  " => {
                    let hint = line.split_once(' ').unwrap();
                    steps.last_mut().unwrap().hints.push(hint);
                }
                _ => panic!("line {number} has an unknown mark"),
            }
        }
        Self {
            definitions,
            exemptions,
            steps,
        }
    }

    /// Whether a command's flag, or with `None` the command itself, needs no sample.
    pub(super) fn exempts(&self, command: &str, flag: Option<&str>) -> bool {
        let mut exemptions = self.exemptions.iter();
        exemptions.any(|it| it.covers(command) && (it.flag.is_none() || it.flag == flag))
    }
}

impl<'a> Exemption<'a> {
    fn parse(line: &'a str) -> Vec<Self> {
        let reasoned = line.split_once(": ").filter(|(_, why)| !why.is_empty());
        let (subject, _) = reasoned.unwrap_or_else(|| panic!("`{line}` states no reason"));
        let (commands, flags) = subject.split_at(subject.find(" --").unwrap_or(subject.len()));
        let mut flags = Vec::from_iter(flags.split_whitespace().map(Some));
        if flags.is_empty() {
            flags.push(None);
        }
        let each = |commands| flags.iter().map(move |&flag| Self { commands, flag });
        commands.split(", ").flat_map(each).collect()
    }

    pub(super) fn covers(&self, command: &str) -> bool {
        self.commands == "*" || starts_with_words(command, self.commands)
    }
}

pub(super) fn starts_with_words(line: &str, words: &str) -> bool {
    let rest = line.strip_prefix(words);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}
