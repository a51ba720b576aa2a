// The types of /status.json, and the conclusions that the dashboard draws from it. Nothing here uses the DOM.

/**
 * @typedef {{name: string, severity: string, text: string, cure: string, title: string, key: string, caused_by: number | null}} Finding
 * @typedef {{node: ClusterNode, finding: Finding, key: string, cause: string}} Report One node's finding, and the key of its root cause.
 * @typedef {{address: string, online: boolean, lag_bytes: number, lag_seconds: number}} ReplicaLink
 * @typedef {{operation: string, state: string, moved: number, total: number, seconds_left: number, message: string}} Run
 *
 * @typedef {object} Summary A node's reply to CLUSTER SUMMARY.
 * @property {string} readiness
 * @property {number} memory
 * @property {number} maxmemory
 * @property {number} keys
 * @property {number} requests
 * @property {number[]} request_history One sample every five seconds, the oldest first.
 * @property {number[]} memory_history
 * @property {Finding[]} findings
 * @property {ReplicaLink[]} replicas
 * @property {{address: string, link: string, received: number, total: number}} [primary]
 * @property {{loaded: number, total: number}} [loading]
 * @property {boolean} [in_sync] Present only with synchronous replication.
 * @property {{slots: string, target: string, state: string}} [migration]
 * @property {number} [open_slots]
 * @property {Run} [rebalance]
 *
 * @typedef {object} ClusterNode
 * @property {string} id
 * @property {string} address
 * @property {string} hostname
 * @property {string} host
 * @property {string} [zone] Empty unless the cluster has several zones.
 * @property {'up' | 'suspected' | 'down'} health
 * @property {boolean} [is_shard_down] It owns slots, and its shard accepts no writes.
 * @property {boolean} [lacks_quorum] It owns slots, and its shard cannot fail over.
 * @property {{state: string, reason: string}} [guarantee] If it owns slots, its `sync_guarantee`, and a clause that explains it.
 * @property {string[]} [acceptors] With `cluster-quorum nodes`, the IDs of the nodes that vote for its shard.
 * @property {boolean} [is_witness]
 * @property {boolean} is_replica
 * @property {string} primary_id
 * @property {[number, number][]} slots
 * @property {Summary | null} summary
 * @property {number} age_ms The age of the summary.
 * @property {string} problem Why the node could not be asked.
 *
 * @typedef {object} Status
 * @property {'cluster' | 'group' | 'standalone' | 'sentinel'} mode
 * @property {string} [group_name]
 * @property {string} [survival]
 * @property {Record<'host' | 'zone', {is_survived: boolean, text: string, lost: string}>} [loss]
 * @property {string} version
 * @property {string} self_id
 * @property {boolean} serves
 * @property {number} stale_after_ms
 * @property {{unix_ms: number, primary: string, former: string}[]} failovers
 * @property {ClusterNode[]} nodes
 *
 * @typedef {{level: 'good' | 'warning' | 'critical' | 'unknown', headline: string, detail: string}} Answer
 */

export const SLOTS = 16384;
export const HISTORY_SAMPLES = 60;

/** @param {number} count @param {string} noun */
export const plural = (count, noun) => `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

/** @param {string[]} names */
export const listNames = names => names.slice(0, 3).join(', ') + (names.length > 3 ? ` and ${names.length - 3} more` : '');

/** @param {number[]} numbers */
export const sum = numbers => numbers.reduce((total, number) => total + number, 0);

/** @param {ClusterNode} node */
export const slotCount = node => sum(node.slots.map(([first, last]) => last - first + 1));

/**
 * @template T
 * @param {T[]} items @param {(item: T) => string} keyOf
 */
export function groupBy(items, keyOf) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) groups.set(keyOf(item), [...groups.get(keyOf(item)) ?? [], item]);
  return groups;
}

/** Returns whether the page shows several nodes. @param {Status} status */
export const hasPeers = status => status.mode === 'cluster' || status.mode === 'group';

/** @param {Status} status */
export const knownHosts = status => [...new Set(status.nodes.map(({host}) => host).filter(Boolean))];

/** Returns the zones, unless they are just the hosts. @param {Status} status */
export const knownZones = status => status.nodes.some(({host, zone}) => zone && zone !== host)
  ? [...new Set(status.nodes.flatMap(({zone}) => zone || []))] : [];

/** Drops the summaries that this page cannot read, so that one odd node does not break it. @param {Status} status */
export function dropInvalidSummaries(status) {
  for (const node of status.nodes) {
    const found = node.summary;
    const isValid = found === null || ([found.memory, found.keys, found.requests].every(Number.isFinite)
      && [found.request_history, found.memory_history].every(list => Array.isArray(list) && list.every(Number.isFinite))
      && [found.findings, found.replicas].every(list => Array.isArray(list) && list.every(item => item instanceof Object)));
    if (!isValid) Object.assign(node, {summary: null, problem: 'The node sent figures in an unknown format'});
  }
}

/** Returns the node's summary, unless it is stale. @param {Status} status @param {ClusterNode} node */
export const freshSummary = (status, node) =>
  node.health === 'up' && !node.problem && node.age_ms <= status.stale_after_ms ? node.summary : null;

/** @param {{severity: string}} a @param {{severity: string}} b */
function bySeverity(a, b) {
  const order = ['critical', 'warning', 'notice'];
  return order.indexOf(a.severity) - order.indexOf(b.severity);
}

/** @param {Status} status @returns {Report[]} */
function collectReports(status) {
  const reports = status.nodes.flatMap(node => (freshSummary(status, node)?.findings ?? []).map((finding, index, all) =>
    ({node, finding, key: finding.key, cause: (all[finding.caused_by ?? index] ?? finding).key})));
  // If one node's cause is a consequence on another node, it moves under that node's cause. It stays if its own node
  // knows that cause too, and so has found the two unrelated.
  const deeperCauses = new Map(reports.filter(({key, cause}) => key !== cause).map(({key, cause}) => [key, cause]));
  const known = new Set(reports.map(({node, key}) => `${node.id} ${key}`));
  for (const report of reports) {
    const seen = new Set([report.cause]);
    for (let next; (next = deeperCauses.get(report.cause)) && !seen.has(next) && !known.has(`${report.node.id} ${next}`); seen.add(next))
      report.cause = next;
  }
  return reports;
}

/** Merges reports that have one key. Nodes word a problem differently, so only one node's texts are kept. @param {Report[]} reports */
function mergeReports(reports) {
  const best = reports.find(({finding}) => finding.name !== 'kOtherNodeFault') ?? reports[0];
  const own = reports.filter(({node}) => node === best.node).map(({finding}) => finding);
  const {name, title} = best.finding;
  return {
    name,
    title,
    severity: reports.map(({finding}) => finding).sort(bySeverity)[0].severity,
    texts: own.map(({text}) => text),
    cures: [...new Set(own.map(({cure}) => cure))],
    reporters: [...new Set([best, ...reports].map(({node}) => node.address))],
  };
}

/** Merges the findings of all nodes into causes with their consequences, the most severe first. @param {Status} status */
export function mergeFindings(status) {
  return [...groupBy(collectReports(status), ({cause}) => cause)].map(([cause, reports]) => {
    const causeFirst = reports.sort((a, b) => Number(b.key === cause) - Number(a.key === cause));
    const merged = [...groupBy(causeFirst, ({key}) => key).values()].map(mergeReports);
    const [first, ...consequences] = merged;
    return {...first, key: cause, severity: merged.sort(bySeverity)[0].severity, consequences: consequences.sort(bySeverity)};
  }).sort((a, b) => bySeverity(a, b) || b.consequences.length - a.consequences.length);
}

/** @param {Status} status @returns {Answer} */
export function judgeHealth(status) {
  const findings = mergeFindings(status);
  const critical = findings.filter(({severity}) => severity === 'critical').length;
  const problems = findings.filter(({severity}) => severity !== 'notice');
  const down = [...groupBy(status.nodes, ({host}) => host)].flatMap(([host, nodes]) => {
    const silent = nodes.filter(({health}) => health !== 'up');
    return host && silent.length === nodes.length ? `host ${host}` : silent.map(({address}) => address);
  });
  const unheard = status.nodes.filter(node => node.health === 'up' && node.problem).map(({address}) => address);
  const served = sum(status.nodes.filter(node => node.health === 'up' && !node.is_shard_down).map(slotCount));
  const stopped = status.nodes.filter(node => node.is_shard_down).map(({address}) => address);
  const stuck = status.nodes.filter(node => node.lacks_quorum).map(({address}) => address);
  const lacksSlots = status.mode === 'cluster' && served < SLOTS;
  const isGroup = status.mode === 'group';
  const lacksPrimary = isGroup && served === 0;
  const detail = [
    problems.length > 0 && (problems[0].name !== 'kNodesUnreachable' || down.length === 0) && `${problems[0].title}.`,
    down.length > 0 && `Unreachable: ${listNames(down)}.`,
    lacksPrimary && 'The group has no working primary.',
    isGroup && stuck.length > 0 && 'Too few nodes are left for a failover.',
    lacksSlots && `${plural(SLOTS - served, 'slot')} without a working primary.`,
    !isGroup && stopped.length > 0 && `${plural(stopped.length, 'shard')} down: ${listNames(stopped)}.`,
    !isGroup && stuck.length > 0 && `${plural(stuck.length, 'shard')} without a quorum: ${listNames(stuck)}.`,
    unheard.length > 0 && `No figures from ${listNames(unheard)}.`,
    problems.length > 1 && `${plural(problems.length - 1, 'other problem')}.`,
  ].filter(Boolean).join(' ');
  if (!status.serves || lacksPrimary) return {level: 'critical', headline: 'Down', detail: detail || 'This node rejects requests.'};
  if (lacksSlots || critical > 0) return {level: 'critical', headline: lacksSlots ? 'Some requests fail' : 'Needs action now', detail};
  if (detail) return {level: 'warning', headline: 'Serving, but needs attention', detail};
  return {level: 'good', headline: 'Healthy', detail: status.mode === 'cluster'
    ? `All ${plural(SLOTS, 'slot')} are served, and every node is up.`
    : isGroup ? 'The primary serves, and every node is up.' : 'The server reports no problems.'};
}

/** Words the server's prediction for the loss of a host or zone. @param {Status} status @param {'host' | 'zone'} kind @returns {Answer | null} */
export function judgeLoss(status, kind) {
  if (status.mode === 'sentinel' || (kind === 'zone' && knownZones(status).length === 0)) return null;
  if (status.mode === 'standalone') {
    const summary = status.nodes[0].summary;
    const copies = summary?.replicas.filter(({online}) => online).length ?? 0;
    const state = summary?.primary ? `This is a replica of ${summary.primary.address}`
      : copies > 0 ? `This server has ${plural(copies, 'online replica')}` : '';
    return state ? {level: 'unknown', headline: 'Only with Sentinel', detail: `${state}. Without a cluster, a failover needs Sentinel or an operator.`}
      : {level: 'warning', headline: 'No', detail: 'This server has no replica.'};
  }
  if (!status.loss || status.nodes.every(({slots}) => slots.length === 0))
    return {level: 'unknown', headline: 'Not yet', detail: `The ${status.mode} has not formed.`};
  const {is_survived, text, lost} = status.loss[kind];
  if (is_survived) return {level: 'good', headline: 'Yes', detail: `If any one ${kind} fails, replicas on the others take over.`};
  return {level: 'warning', headline: 'No', detail: `${text}.${lost ? ` That applies to ${kind} ${lost}.` : ''}`};
}

/** Returns the class and the words for a value of `sync_guarantee`. @param {string} state @returns {[Answer['level'], string]} */
export function describeGuarantee(state) {
  if (state === 'holds') return ['good', 'Acknowledged writes survive any single fault'];
  if (state === 'one-host') return ['good', 'Acknowledged writes survive the failure of a process'];
  // The other states are a choice of the operator, or are normal during a start, a migration or an upgrade.
  const isFault = ['replica-out', 'no-primary', 'writable-replica', 'far-replica'].includes(state);
  return [isFault ? 'warning' : 'unknown', 'A fault can lose acknowledged writes'];
}

/** Sums up the guarantee of all shards. @param {Status} status @returns {Answer | null} */
export function judgeGuarantee(status) {
  const shards = status.nodes.flatMap(({address, guarantee}) => guarantee ? {address, ...guarantee} : []);
  if (shards.length === 0) return null;
  const exposed = shards.filter(({state}) => describeGuarantee(state)[0] !== 'good');
  if (exposed.length === 0) {
    return shards.some(({state}) => state === 'one-host')
      ? {level: 'good', headline: 'If a process fails', detail: 'A primary has replicas in sync only on its own host.'}
      : {level: 'good', headline: 'Yes', detail: 'Every primary has a replica in sync on another host.'};
  }
  const worst = exposed.find(({state}) => describeGuarantee(state)[0] === 'warning') ?? exposed[0];
  const alike = exposed.filter(({reason}) => reason === worst.reason).map(({address}) => address);
  return {level: describeGuarantee(worst.state)[0],
    headline: exposed.length === shards.length ? 'No' : `Not in ${exposed.length} of ${shards.length} shards`,
    detail: `Not on ${listNames(alike)}, because ${worst.reason}.`};
}

/** Adds up histories of different lengths, aligned at their newest samples. @param {number[][]} histories */
export function addHistories(histories) {
  const length = Math.min(HISTORY_SAMPLES, Math.max(0, ...histories.map(history => history.length)));
  return Array.from({length}, (_, index) => sum(histories.map(history => history[history.length - length + index] ?? 0)));
}
