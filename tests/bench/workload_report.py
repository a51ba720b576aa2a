"""Generates the manual's chart and tables from the results of workloads.py."""

import html
import math
import pathlib
import statistics
from typing import TypedDict

from headline_report import markdown_table, number, replace_generated

SKEIN, BASELINE = "Skein", "Baseline"
BEHIND = 1.1  # A ratio between this and its inverse is within the noise of a run.

Samples = dict[str, list[float]]  # Microseconds per operation in each round, by server name.


class Results(TypedDict):
    skein: str  # Its name and version.
    date: str
    machine: str
    rounds: int
    seconds: float
    peers: list[str]
    workloads: dict[str, Samples]


def ratio(samples: Samples, other: str) -> float:
    """Compares samples of the same round, because the speed of a shared machine drifts."""
    return statistics.median(ours / theirs for ours, theirs in zip(samples[SKEIN], samples[other]))


def best_peer(samples: Samples) -> str:
    return max((name for name in samples if name not in (SKEIN, BASELINE)), key=lambda name: ratio(samples, name), default="")


def sorted_ratios(workloads: dict[str, Samples]) -> dict[str, float]:
    """Returns the ratios to the better peer, highest first."""
    ratios = {title: ratio(samples, peer) for title, samples in workloads.items() if (peer := best_peer(samples))}
    return dict(sorted(ratios.items(), key=lambda item: -item[1]))


def summary(workloads: dict[str, Samples]) -> str:
    ratios = sorted_ratios(workloads).values()
    if not ratios:
        return ""
    ahead, behind = sum(each < 1 / BEHIND for each in ratios), sum(each > BEHIND for each in ratios)
    return (f"Over {len(ratios)} workloads, Skein takes {statistics.geometric_mean(ratios):.2f} of the better peer's CPU time (geometric mean).\n"
            f"It is ahead on {ahead}, within {BEHIND - 1:.0%} on {len(ratios) - ahead - behind}, and behind on {behind}.")


def chart(results: Results) -> str:
    """Draws one bar per workload in two columns. Bars start at a ratio of 1 on a logarithmic scale."""
    ratios = sorted_ratios(results["workloads"])
    rows, row_height, top = math.ceil(len(ratios) / 2), 14, 84
    column_width, origin, per_doubling = 540, 478, 26
    ticks = {"⅛": -3, "¼": -2, "½": -1, "1": 0, "2": 1, "4": 2}
    width, height = 2 * column_width + 10, top + rows * row_height + 10
    shapes = []

    def label(x: float, y: float, text: str, style: str = 'text-anchor="end"') -> None:
        shapes.append(f'<text x="{x}" y="{y}" {style}>{html.escape(text)}</text>')

    label(16, 28, f"Skein's CPU time relative to the better of {' and '.join(results['peers'])} (lower is better)",
          'font-size="17" font-weight="bold"')
    label(16, 50, f"Red is behind, grey is within {BEHIND - 1:.0%}, and blue is ahead. The scale is logarithmic, and bars are cut off at its ends.",
          'font-size="13" fill="#555"')
    for left in (0, column_width):
        for text, doublings in ticks.items():
            x = left + origin + doublings * per_doubling
            label(x, top - 6, text, 'text-anchor="middle" font-size="13"')
            shapes.append(f'<path d="M{x} {top}v{rows * row_height}" stroke="{"#ddd" if doublings else "#222"}"/>')
    for index, (title, value) in enumerate(ratios.items()):
        x, y = index // rows * column_width + origin, top + index % rows * row_height
        length = min(max(math.log2(value), min(ticks.values())), max(ticks.values())) * per_doubling
        color = "#d9534f" if value > BEHIND else "#4c9be8" if value < 1 / BEHIND else "#8b939e"
        label(x - 116, y + 11, title)
        label(x - 83, y + 11, number(value) if value >= 0.01 else "<0.01")
        shapes.append(f'<path d="M{x} {y + 7}h{length:.1f}" stroke="{color}" stroke-width="10"/>')
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" '
                      'font-family="Helvetica, Arial, sans-serif" font-size="11">', '<rect width="100%" height="100%" fill="#fff"/>',
                      *shapes, "</svg>\n"])


def publish(results: Results, root: pathlib.Path) -> None:
    workloads, names = results["workloads"], [SKEIN, *results["peers"]]
    behind = [[title.replace("*", r"\*"), *(number(statistics.median(workloads[title][name])) if name in workloads[title] else "" for name in names),
               number(value)] for title, value in sorted_ratios(workloads).items() if value > BEHIND]
    (root / "docs/workloads.svg").write_text(chart(results), encoding="utf-8")
    replace_generated(
        root / "docs/measurements.md", "workloads.py",
        summary(workloads),
        *([markdown_table(["Where Skein is behind, in µs per operation", *names, "Ratio"], behind)] if behind else []),
        "![Skein's CPU time relative to the better peer, for each workload](workloads.svg)",
        f"These results were measured with {results['skein']} on {results['date']} on {results['machine']}.\n"
        f"Each ratio is the median of {results['rounds']} rounds, in which a sample lasts about {results['seconds']} s.")
