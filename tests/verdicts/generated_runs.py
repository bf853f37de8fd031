"""Runs generated load tests with the program in AKRIDA, and judges each by its target's log."""

import argparse
import collections
import concurrent.futures
import json
import sys
import tempfile
from pathlib import Path

from generated_draws import draw_of, nearest, shrink
from generated_events import run_draw
from generated_oracle import PROPERTIES, violations

# A run that did not end, or an error in this program.
UNJUDGED = "not judged"


def seeds(text):
    first, dots, end = text.partition("..")
    return range(int(first), int(end) if dots else int(first) + 1)


def parse_draw(text):
    values = json.loads(text)
    draw = nearest(values)
    if wrong := [name for name, value in values.items() if name not in vars(draw) or vars(draw)[name] != value]:
        raise argparse.ArgumentTypeError(f"unknown, or does not fit the other values: {', '.join(wrong)}")
    return draw


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    which = parser.add_mutually_exclusive_group(required=True)
    which.add_argument("--seeds", type=seeds, nargs="+", help="such as 7, or 0..200 for 0 to 199")
    which.add_argument("--draw", type=parse_draw, help="a draw as it was printed")
    parser.add_argument("--jobs", type=int, default=1, help="runs at a time")
    parser.add_argument("--shrink", action="store_true", help="reduce each failing draw to a small one")
    parser.add_argument("--keep", type=Path, help="directory for the files of each run")
    parser.add_argument("--list", action="store_true", help="print the draws, and run nothing")
    return parser.parse_args()


def judge(draw, directory):
    """Returns how the run ended, and its violations."""
    try:
        outcome = run_draw(draw, directory)
        found = violations(draw, outcome)
    except Exception as error:
        return None, {UNJUDGED: repr(error)}
    if outcome.exit_code == 0:
        return "passed", found
    return "late" if draw.is_healthy and "no false alarm" not in found else None, found


def try_draw(label, draw, root, should_shrink):
    def attempt(draw):
        return judge(draw, Path(tempfile.mkdtemp(prefix=f"{label.replace(' ', '-')}-", dir=root)))

    ending, found = attempt(draw)
    lines = [f"{label}: {name}: {text} {draw}" for name, text in found.items()]
    if found and should_shrink:
        small = shrink(draw, lambda smaller: found.keys() <= attempt(smaller)[1].keys())
        lines.append(f"{label} shrinks to --draw '{small}'")
    print("".join(f"{line}\n" for line in lines), end="", flush=True)
    return collections.Counter(["runs", "healthy" if draw.is_healthy else None, ending, *found])


def print_tally(draws, results):
    rows = collections.defaultdict(collections.Counter)
    for draw, result in sorted(zip(draws, results), key=lambda pair: (pair[0].kind, pair[0].place)):
        rows[f"{draw.kind}, {draw.place}"] += result
    rows["all"] = sum(results, collections.Counter())
    columns = ["runs", "healthy", "passed", "late", *PROPERTIES, UNJUDGED]
    print(f"\n{'':20}", *columns, sep="  ")
    for name, row in rows.items():
        print(f"{name:20}", *(f"{row[column]:{len(column)}}" for column in columns), sep="  ")


def main():
    options = parse_arguments()
    draws = {f"seed {seed}": draw_of(seed) for part in options.seeds or [] for seed in part}
    if options.draw:
        draws = {"draw": options.draw}
    if options.list:
        for label, draw in draws.items():
            print(f"{label}{', healthy' if draw.is_healthy else ''}: {draw}")
        return 0
    with tempfile.TemporaryDirectory() as temporary, concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        root = options.keep or Path(temporary)
        root.mkdir(parents=True, exist_ok=True)
        results = list(pool.map(lambda label: try_draw(label, draws[label], root, options.shrink), draws))
    print_tally(draws.values(), results)
    return int(any(result[name] for result in results for name in (*PROPERTIES, UNJUDGED)))


if __name__ == "__main__":
    sys.exit(main())
