"""The table of checks. They run after every step, when the deployment is healthy again and the clients have stopped.

Two checks are elsewhere: a step fails if the deployment does not recover, and report.py compares downtime with Redis.
"""

import collections
import math
import shutil
import time
from collections.abc import Callable, Iterator

from testbed.migration import FINISHED, hidden_keys, jobs

from .dataset import MOVING_SLOTS
from .deployments import Shape
from .history import TOKEN
from .nodes import Finding, Kind, Node
from .order import Status
from .topology import log
from .trial import Trial
from .verdicts import NEEDS_KEPT_COPY, SECOND_FAULT, Persistence, explain_loss, is_guaranteed, may_discard_data


def has_guarantee(trial: Trial, tag: str) -> bool:
    shards = trial.topology.shards if tag in trial.dataset.moving.tags else [trial.topology.shard_of(tag)]
    return all(is_guaranteed(stage.shards[shard]) for stage in trial.observer.stages for shard in shards)


def check_losses(trial: Trial) -> Iterator[str]:
    """No write is lost, and no deleted key returns, without a documented cause. In a soak, the only such cause is a second fault."""
    trial.counts.update({"lost": len(trial.observer.losses), "steps with a loss": int(bool(trial.observer.losses))})
    reasons = [explain_loss(seen, loss.write) for seen, loss in trial.observer.losses]
    unexplained = [each for each, reason in zip(trial.observer.losses, reasons) if not reason or trial.soak and reason != SECOND_FAULT]
    for is_deletion, text in (False, "acknowledged writes are lost"), (True, "deleted keys have returned"):
        if found := [(seen, loss) for seen, loss in unexplained if loss.write.is_deletion == is_deletion]:
            log(f"Unexplained: from {found[0][1]} to {found[-1][1]}, after {found[0][0].downtimes}")
            yield f"{len(found)} {text}, for example in {found[0][1].key}"


def check_exits(trial: Trial) -> Iterator[str]:
    """A shard with `sync-replication auto` gives up a member of its in-sync set only after a second fault."""
    observations = [seen for stage in trial.observer.stages for seen in stage.shards]
    trial.counts["second faults"] = int(any(seen.unprotected_since < math.inf for seen in observations))
    trial.counts["exits"] = int(any(seen.used_exit for seen in observations))
    for seen in observations:
        if seen.used_exit and not seen.may_use_exit():
            yield f"the shard of node{seen.primary} gave up a member of its in-sync set after only {seen.downtimes}"


def check_last_copies(trial: Trial) -> Iterator[str]:
    """A write that the shard gave up while a node still had it is in a kept copy."""
    needed = {loss.token for seen, loss in trial.observer.losses if loss.token and explain_loss(seen, loss.write) in NEEDS_KEPT_COPY}
    for node in trial.topology.data_nodes if needed else ():
        for path in node.kept_copies():
            needed -= set(TOKEN.findall(path.read_bytes()))
    if needed:
        yield f"the last copy of {len(needed)} writes, such as {min(needed)!r}, has been erased"


def check_histories(trial: Trial) -> Iterator[str]:
    """No write is repeated, invented or partly applied. Under the guarantee, no read is undone."""
    for appends in (*trial.dataset.home, trial.dataset.moving):
        for history in appends.current:
            trial.counts.update(acknowledged=len(history.acknowledged), reads=history.reads.total())
        for tag, histories in ((tag, histories) for tag, histories in appends.histories.items() if histories):
            values = trial.topology.at_primaries(lambda: trial.dataset.primary_of(tag).ask("MGET", *(each.key for each in histories)))
            for history, (_, value) in zip(histories, values):
                found = history.check(value or b"")
                trial.counts["reads undone"] += found.undone_reads
                if found.lost or found.corrupt or found.undone_reads and has_guarantee(trial, tag):
                    yield f"{history.key} has {found}"


def check_order(trial: Trial) -> Iterator[str]:
    """Under the guarantee, the transactions of each hash tag are strictly serializable."""
    for tag, history in trial.transactions.items():
        if has_guarantee(trial, tag):
            trial.counts["transactions"] += sum(each.status is Status.OK for each in history.transactions)
            if anomalies := trial.topology.at_primaries(lambda: history.check(trial.dataset.primary_of(tag))):
                (trial.topology.folder / "transactions.log").write_text("\n".join(map(str, history.transactions)))
                yield f"{anomalies[0].kind}: {anomalies[0].explanation}"
                return
        trial.topology.at_primaries(lambda: trial.dataset.primary_of(tag).ask("DEL", *history.keys))


def check_copies(trial: Trial) -> Iterator[str]:
    """Replicas equal their primaries, every migration ends, and no key is left in a shard that does not own its slot."""
    topology = trial.topology
    trial.wait_replicated()
    if trial.dataset.moving.current and not topology.deployment.is_reference:
        for node in topology.nodes:
            topology.wait(lambda: all(job["state"] in FINISHED for job in jobs(node)) and not hidden_keys(node), f"the migrations of {node} to end")
        for slot, tag in zip(MOVING_SLOTS, trial.dataset.moving.tags):
            for primary in topology.primaries:
                if primary.shard != topology.shard_of(tag) and topology.insist(primary, "CLUSTER", "COUNTKEYSINSLOT", slot):
                    yield f"{primary} has keys in slot {slot}, which it does not own"


def check_bulk_data(trial: Trial) -> Iterator[str]:
    """Every node of a soak has its shard's bulk data as it was written."""
    if trial.soak and time.monotonic() >= trial.soak.verify_at:
        yield from trial.soak.verify()


def check_users(trial: Trial) -> Iterator[str]:
    """Every node has the shared users, and none has a deleted or foreign one."""
    def wrong_users(node: Node) -> list[str]:
        present = {name.decode() for _, name in trial.topology.insist(node, "ACL", "USERS")}
        return [f"{'lacks' if must_exist else 'has'} the user {name}" for name, must_exist in trial.dataset.users.items()
                if (name in present) != must_exist]

    for node in trial.topology.nodes if trial.dataset.users else ():
        if not trial.topology.poll(lambda: not wrong_users(node), 5 * trial.topology.timeout):
            yield f"{node} {', '.join(wrong_users(node))}"
            return


def check_outages_reported(trial: Trial) -> Iterator[str]:
    """During a lasting outage, every node of the cluster or group, or every Sentinel, has a critical finding."""
    uses_sentinel = trial.topology.deployment.shape is Shape.SENTINEL
    for shard, reports in trial.observer.outage_reports:
        trial.counts["outages"] += 1
        for node, findings in reports.items():
            if (node.kind is Kind.SENTINEL or not uses_sentinel) and not any(each.severity == "critical" for each in findings):
                yield f"while shard {shard} was down, DOCTOR on {node} reported only {[each.name for each in findings]}"


def check_sick_host(trial: Trial) -> Iterator[str]:
    """While one host was sick, every shard resumed in time, and DOCTOR on the other hosts named the sick nodes."""
    yield from trial.sickness_violations


def expects_copy(trial: Trial, node: Node, finding: Finding) -> bool:
    """Returns whether docs/reference/files.md#kept-copies lets the node warn about a copy in this step."""
    observations = [seen for stage in trial.observer.stages for seen in stage.shards if node.number in seen.nodes]
    if "another shard owns slots" in finding.text:
        # It has restarted from a file that still has migrated keys. Only a cache keeps such a file beyond the step.
        for seen in (seen for seen in observations if seen.has_restarted(node.number)):
            if trial.dataset.moving.current or seen.persistence is Persistence.CACHE and seen.primary == node.number:
                return True
    # A cache that has got persistence loads the file of an old full sync, which can have writes that an earlier step has lost.
    if trial.topology.persistence is Persistence.CACHE and any(
            seen.persistence is not Persistence.CACHE and each.has_dump for seen in observations for each in seen.downtimes_of(node.number)):
        return True
    return trial.has_placed_files or any(map(may_discard_data, observations))


def check_no_false_warnings(trial: Trial) -> Iterator[str]:
    """A healthy deployment has no warning, except about its placement or about data that it has discarded."""
    topology = trial.topology

    def warnings(node: Node) -> list[Finding]:
        busiest = max(collections.Counter(each.machine for each in topology.primaries).values())
        is_true = {"kMajorityOnOneHost": not topology.all_nodes_vote and 2 * busiest > len(topology.shards),
                   "kShardOnOneHost": any(len({each.machine for each in topology.members(shard)}) == 1 for shard in topology.shards)}
        return [each for each in node.findings() if each.severity != "notice" and not is_true.get(each.name)]

    def is_quiet(node: Node) -> bool:
        if found := warnings(node):
            topology.wait_healthy()  # A failback may have changed the placement.
        assert not found, found[0]
        return True

    for node in () if topology.deployment.is_reference else topology.nodes:
        for finding in topology.wait(lambda: [warnings(node)], "DOCTOR's report")[0] if node.kept_copies() else ():
            if finding.name in ("kNewerDataDiscarded", "kRestoreOverridden") and not expects_copy(trial, node, finding):
                yield f"{node} warns although nothing was lost: {finding.text}"
        for path in node.kept_copies():  # As DOCTOR advises.
            if trial.soak and "-tail" in path.name:
                continue  # It causes no warning, so an operator may rely on the server to limit such copies.
            shutil.move(path, node.folder / path.name)
            node.disk.flush()
        topology.wait(lambda: is_quiet(node), f"DOCTOR on {node} to have no warning")


# Each check yields a description of each violation. They run in this order.
CHECKS: dict[str, Callable[[Trial], Iterator[str]]] = {
    "losses": check_losses,
    "exits": check_exits,
    "last copies": check_last_copies,
    "histories": check_histories,
    "serializability": check_order,
    "copies": check_copies,
    "bulk data": check_bulk_data,
    "users": check_users,
    "outages reported": check_outages_reported,
    "sick host": check_sick_host,
    "no false warnings": check_no_false_warnings,
}
