//! `banyan-bench`: the benchmarks behind the figures in `docs/`.

mod access;
mod authority;
mod away;
mod campaign;
mod capacity;
mod cards;
mod cli;
mod cores;
mod cpu;
mod day;
mod endurance;
mod figures;
mod folder;
mod learners;
mod load;
mod machine;
mod markdown;
mod nation;
mod outbox;
mod pages;
mod peers;
mod persons;
mod plan;
mod process;
mod proxy;
mod ratios;
mod report;
mod results;
mod rows;
mod scale;
mod search;
mod sheet;
mod systems;
mod ward;
mod watched;
mod webhooks;

use clap::{Parser, Subcommand};

/// The same allocator as the command-line client.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

#[derive(Parser)]
#[command(about = "Benchmarks Banyan and compares it with etcd and PostgreSQL.")]
struct Line {
    #[command(subcommand)]
    command: Command,
    /// How the programs were built, for the pages [default: the name of their directory]
    #[arg(long, global = true, value_name = "TEXT", env = "BANYAN_BENCH_BUILD")]
    build: Option<String>,
}

#[derive(Subcommand)]
enum Command {
    /// Finds the highest rate at which a province's registrars get prompt responses.
    Day(day::Day),
    /// Measures HTTP look-ups, the cost of shipping access records and their delay.
    Access(access::Access),
    /// Measures webhook deliveries while some subscribers hang.
    Webhooks(webhooks::Webhooks),
    /// Measures name search at several registry sizes.
    Search(search::Search),
    /// Times every operation, page and everyday command, and ranks them by CPU time and growth.
    Ward(ward::Ward),
    /// Starts etcd, PostgreSQL and this cluster, and measures them in turn.
    Peers(peers::Peers),
    /// Loads seven nodes of this cluster with a mix of calls for hours, and looks for drift.
    Endurance(endurance::Endurance),
    /// Stops a province under load, and measures the leader's growth and the catch-up.
    Away(away::Away),
    /// Imports into the 68 nodes of the national topology, then takes the central site down.
    Nation(nation::Nation),
    /// Measures loading, reads, writes, joining, a digest, backup and restore at several sizes.
    Scale(scale::Scale),
    /// Gives numbers to persons who were registered without, where millions are given out and one bucket is nearly used up.
    Campaign(campaign::Campaign),
    /// Measures whole card life cycles, and the CPU time that a card costs each part.
    Cards(cards::Cards),
    /// Compares draining a province's outbox with importing the same births.
    Outbox(outbox::Outbox),
    /// Updates the tables in capacity.md from the results of `day`, `scale` or `nation`.
    Capacity(capacity::Capacity),
    /// Updates the tables in performance.md from the results of `peers`.
    Report(report::Report),
}

fn main() -> anyhow::Result<()> {
    let line = Line::parse();
    if let Some(build) = line.build {
        machine::BUILD.get_or_init(|| build);
    }
    let runtime = tokio::runtime::Runtime::new()?;
    // On the main thread, as the processes that are started need it: they end with the thread that started them.
    runtime.block_on(process::until_told_to_end(async {
        match line.command {
            Command::Day(arguments) => Box::pin(arguments.run()).await,
            Command::Search(arguments) => Box::pin(search::run(&arguments)).await,
            Command::Ward(arguments) => Box::pin(ward::run(&arguments)).await,
            Command::Webhooks(arguments) => Box::pin(webhooks::run(&arguments)).await,
            Command::Access(arguments) => Box::pin(access::run(&arguments)).await,
            Command::Peers(arguments) => Box::pin(peers::run(&arguments)).await,
            Command::Endurance(arguments) => Box::pin(endurance::run(&arguments)).await,
            Command::Away(arguments) => Box::pin(away::run(&arguments)).await,
            Command::Nation(arguments) => Box::pin(nation::run(&arguments)).await,
            Command::Scale(arguments) => Box::pin(scale::run(&arguments)).await,
            Command::Campaign(arguments) => Box::pin(campaign::run(&arguments)).await,
            Command::Cards(arguments) => Box::pin(cards::run(&arguments)).await,
            Command::Outbox(arguments) => Box::pin(outbox::run(&arguments)).await,
            Command::Capacity(arguments) => capacity::run(&arguments),
            Command::Report(arguments) => report::run(&arguments),
        }
    }))
}
