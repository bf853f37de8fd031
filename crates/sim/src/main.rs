//! Runs seeds of the simulator.

mod in_order;

use std::io::{self, ErrorKind, Write};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

use akrida_sim::{Bug, Counts, SeedOutcome, TraceMode, live};
use clap::Parser;

use self::in_order::in_order;

/// Simulates clusters, each as a seed decides, and holds the invariants. Ends with 1 if one is broken.
#[derive(Debug, Parser)]
#[command(name = "akrida-sim")]
struct Options {
    /// How many seeds
    #[arg(long, default_value_t = 100)]
    seeds: u64,
    /// The first of them
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Only this one
    #[arg(long, conflicts_with_all = ["seeds", "from"])]
    seed: Option<u64>,
    /// Print everything that happens
    #[arg(long, requires = "seed")]
    trace: bool,
    /// Put a known bug into the cluster, which must be caught
    #[arg(long)]
    bug: Option<Bug>,
    /// Go on after a violation
    #[arg(long)]
    keep_going: bool,
    /// How many seeds at a time [default: one for each core]
    #[arg(long)]
    jobs: Option<NonZeroUsize>,
}

impl Options {
    fn seeds(&self) -> Range<u64> {
        let (from, count) = self.seed.map_or((self.from, self.seeds), |seed| (seed, 1));
        from..from.saturating_add(count)
    }
}

/// What came of the seeds so far.
#[derive(Debug, Default)]
struct Tally {
    lived: u64,
    broken: u64,
    took: Duration,
    virtual_us: u64,
    counts: Counts,
}

impl Tally {
    fn add(&mut self, outcome: &SeedOutcome, took: Duration) {
        self.lived += 1;
        self.broken += u64::from(outcome.violation.is_some());
        self.took += took;
        self.virtual_us += outcome.virtual_us;
        self.counts.add(&outcome.counts);
    }

    fn print(&self) -> io::Result<()> {
        let Self { lived, broken, counts, .. } = self;
        let ms = self.took.as_millis() as u64 / lived.max(&1);
        let virtual_s = self.virtual_us / lived.max(&1) / 1_000_000;
        let totals = format!("{lived} seeds, {broken} broken; {ms} ms and {virtual_s} virtual seconds a seed");
        writeln!(io::stdout(), "{totals}\n{counts:#?}")
    }
}

fn main() -> ExitCode {
    let mut tally = Tally::default();
    match simulate(&Options::parse(), &mut tally).and_then(|()| tally.print()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            eprintln!("error: cannot write the result: {error}");
            ExitCode::FAILURE
        }
        // A reader may have had enough, as `head` does.
        _ => ExitCode::from(u8::from(tally.broken > 0)),
    }
}

/// Simulates the seeds, and reports those that violate an invariant.
fn simulate(options: &Options, tally: &mut Tally) -> io::Result<()> {
    let trace = if options.trace { TraceMode::Print } else { TraceMode::Off };
    let jobs = options.jobs.or_else(|| thread::available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN);
    let timed = |seed| {
        let began = Instant::now();
        (seed, live(seed, options.bug, trace), began.elapsed())
    };
    thread::scope(|scope| {
        for (seed, outcome, took) in in_order(scope, options.seeds(), jobs, &timed) {
            tally.add(&outcome, took);
            if let Some(violation) = outcome.violation {
                writeln!(io::stdout(), "seed {seed}: {violation}")?;
                if !options.keep_going {
                    break;
                }
            }
        }
        Ok(())
    })
}
