"""Divides a step into stages, and turns the faults and the clients' records of each stage into Observations."""

import dataclasses
import math
import time
from collections.abc import Sequence

from testbed.clusters import nodes

from .dataset import Dataset, Loss
from .deployments import Shape
from .injector import Injector
from .nodes import Finding, Kind, Node
from .topology import Topology, log
from .verdicts import Cause, Downtime, Observation, Stage, seconds_down

# DOCTOR reports an outage about five seconds after the failure has been detected.
REPORT_SECONDS = 8


class Observer:
    """Collects the evidence of one step."""

    def __init__(self, topology: Topology, injector: Injector, dataset: Dataset, number: int, name: str) -> None:
        self.stages: list[Stage] = []
        self.losses: list[tuple[Observation, Loss]] = []
        self.outage_reports: list[tuple[int, dict[Node, list[Finding]]]] = []  # What DOCTOR said while each shard was down.
        self.failback_is_due = False
        self._topology = topology
        self._injector = injector
        self._dataset = dataset
        self._step = number, name
        self._began = time.monotonic()
        self._note_in_sync()

    def _note_in_sync(self) -> None:
        self._injector.downtimes.clear()
        self._in_sync_at = self._stage_start = time.monotonic()
        self._was_synchronous = [self._topology.is_synchronous(shard) for shard in self._topology.shards]
        self._was_automatic = self._topology.sync_mode == "auto"
        self._nodes = {node.number: node for node in self._topology.nodes}
        self._members = [[node.number for node in self._topology.members(shard)] for shard in self._topology.shards]

    def wait_for_writes(self, without: Sequence[Node] = ()) -> None:
        """Waits until every shard serves on another node than these."""
        started = time.monotonic()
        self._topology.wait(lambda: all(each.serving_node(started) not in (None, *without) for each in self._dataset.home),
                            "every shard to accept writes" + f" without {list(without)}" * bool(without))

    def wait_in_sync(self, name: str) -> None:
        """Ends a stage when the deployment is healthy. Earlier faults explain nothing that happens afterwards."""
        self.wait_for_writes()
        self._topology.wait_healthy()
        shards = self._end_stage(name, [True for _ in self._topology.shards])
        for tag in self._dataset.by_tag:
            losses = self._topology.at_primaries(lambda: self._dataset.find_new_losses(tag, self._dataset.primary_of(tag)))
            self._add_losses(shards, self._topology.shard_of(tag), losses)
        self._note_in_sync()

    def observe(self, name: str, at_least: float | None = None, at_most: float | None = None) -> None:
        """Ends a stage when all shards serve, or at its time limit. By default it lasts until failures are detected."""
        topology, started = self._topology, time.monotonic()
        time.sleep(at_least or 1.6 * topology.timeout)
        serving: list[bool] = []

        def all_serve() -> bool:
            serving[:] = [bool(each.serving_node(started)) for each in self._dataset.home]
            return all(serving)

        if not topology.poll(all_serve, started + (at_most or 8 * topology.timeout) - time.monotonic()):
            topology.save_state(f"outage-{self._step[0]}-{len(self.stages)}")
        shards = self._end_stage(name, serving)
        for shard, appends in enumerate(self._dataset.home):
            def read_losses() -> list[list[Loss]]:
                node = appends.serving_node(started)
                return [self._dataset.find_new_losses(appends.tags[0], node)] if node else []

            if serving[shard]:
                self._add_losses(shards, shard, topology.wait(read_losses, f"shard {shard} to answer a read")[0])
            elif not topology.deployment.is_reference:
                self._ask_doctor(shard, started)

    def _ask_doctor(self, shard: int, stage_start: float) -> None:
        topology, writes = self._topology, self._dataset.home[shard].writes
        last = writes[-1]
        if time.monotonic() - max(stage_start, last.acknowledged) > topology.timeout + REPORT_SECONDS:
            asked = [node for node in topology.nodes if node.must_run and (topology.is_cluster or node.shard in (shard, None))]
            reports = topology.wait(lambda: {node: node.findings() for node in asked}, "DOCTOR's reports")
            if not topology.poll(lambda: writes[-1] is not last, 1.5):  # Otherwise the outage was just ending.
                self.outage_reports.append((shard, reports))

    def _add_losses(self, shards: Sequence[Observation], owner: int, losses: Sequence[Loss]) -> None:
        for loss in losses:
            # A recent write may have gone to another shard, before its slot moved.
            seen = next((each for each in shards if loss.write.node in each.nodes and loss.write.sent > self._in_sync_at), shards[owner])
            seen.lost.append(loss.write)
            self.losses.append((seen, loss))
        if losses:
            log(f"Shard {owner} has lost {len(losses)} writes")

    def _end_stage(self, name: str, serving: Sequence[bool]) -> list[Observation]:
        topology, now = self._topology, time.monotonic()
        stopped = [node.number for node in self._injector.stopped]
        # No stage lacks a majority of all nodes, so absent primaries explain no outage if all nodes vote.
        owners = self._find_owners() if stopped and topology.is_cluster and not topology.all_nodes_vote else {}
        loading = [node.number for node in topology.nodes if node.options.get("key-load-delay") and node.info("persistence")["loading"] == "1"]
        sentinels = {node.number for node in topology.nodes if node.kind is Kind.SENTINEL}
        stopped_sentinels = sentinels & {each.node for each in self._injector.downtimes if each.cause is not Cause.UNREACHABLE}
        shards = []
        for shard, members in enumerate(self._members):
            writes = [write for write in self._dataset.home[shard].writes if write.acknowledged > self._in_sync_at]
            synchronous = self._was_synchronous[shard] and topology.is_synchronous(shard)
            automatic = synchronous and (self._was_automatic or topology.sync_mode == "auto")
            shards.append(Observation(
                synchronous, topology.persistence, members[0], members[1],
                [self._describe(each, automatic) for each in self._injector.downtimes if each.node in members], writes,
                seconds_down([write.acknowledged for write in writes], self._stage_start, now, self._injector.overheads),
                automatic=automatic, node_timeout=topology.timeout, ended=now,
                used_exit=automatic and any(logged > self._in_sync_at for number in members
                                            for logged, _ in self._nodes[number].decisions("kSyncEnded", "kSyncRecoveryTimeout")),
                more_replicas=members[2:], replicated_until=self._began, uses_sentinel=topology.deployment.shape is Shape.SENTINEL,
                most_sentinels_stopped=2 * len(stopped_sentinels) > len(sentinels),
                serves=serving[shard], owner=owners.get(shard), loading=loading, failback_was_due=self.failback_is_due,
                members=self._find_in_sync_set(shard) if topology.is_synchronous(shard) and not serving[shard] else (),
                absent_primaries=sum(owner in stopped for owner in owners.values())))
        self.stages.append(Stage(self._step[0], f"{self._step[1]}, {name}", shards))
        self._stage_start = now
        log(f"Stage '{name}': " + "; ".join(f"{'up' if seen.serves else 'DOWN'}, {seen.seconds_down:.1f} s down" for seen in shards))
        return shards

    def _describe(self, downtime: Downtime, automatic: bool) -> Downtime:
        """Returns a copy, because the injector still changes the original."""
        return dataclasses.replace(downtime, alone_since=self._nodes[downtime.node].alone_since(downtime.start) if automatic else math.inf)

    def _find_owners(self) -> dict[int | None, int]:
        """Returns for each shard the owner with the highest epoch that a running node knows."""
        by_address = {node.address: node for node in self._topology.nodes}
        rows = [row for node in self._topology.nodes if node.must_run for row in nodes(node).values()
                if row["slots"] and row["address"] in by_address]
        owners = [by_address[row["address"]] for row in sorted(rows, key=lambda row: int(row["epoch"]))]
        return {node.shard: node.number for node in owners}

    def _find_in_sync_set(self, shard: int) -> list[int]:
        """Returns the shard's nodes, except those that a running node reports as outside the in-sync set."""
        members = self._topology.members(shard)
        rows = b"".join(self._topology.insist(node, "INFO", "cluster") for node in members if node.must_run).decode()
        return [node.number for node in members if f"addr={node.address},state=out-of-sync" not in rows]
