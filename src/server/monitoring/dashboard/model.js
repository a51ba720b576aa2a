// The types of /status.json, and the conclusions that the dashboard draws from it. Nothing here uses the DOM.

/**
 * @typedef {{name: string, severity: string, text: string, cure: string}} Finding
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
 * @property {string} host Its availability zone or IP address.
 * @property {'up' | 'suspected' | 'down'} health
 * @property {boolean} [is_shard_down] It owns slots, and its shard accepts no writes.
 * @property {boolean} [lacks_quorum] It owns slots, and its shard cannot fail over.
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

/** Merges the findings of all nodes, the most severe first. @param {Status} status */
export function mergeFindings(status) {
  const order = ['critical', 'warning', 'notice'];
  const reports = status.nodes.flatMap(node => (freshSummary(status, node)?.findings ?? []).map(finding => ({node, finding})));
  // Nodes word the same problem differently, so only the first reporter's texts are kept.
  return [...groupBy(reports, ({finding}) => `${finding.severity} ${finding.name}`).values()]
    .flatMap(group => group.filter(({node}) => node === group[0].node)
      .map(({finding}) => ({...finding, reporters: [...new Set(group.map(({node}) => node.address))]})))
    .sort((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
}

/** @param {Status} status @returns {Answer} */
export function judgeHealth(status) {
  const findings = mergeFindings(status);
  const critical = findings.filter(({severity}) => severity === 'critical').length;
  const warnings = findings.filter(({severity}) => severity === 'warning').length;
  const down = status.nodes.filter(({health}) => health !== 'up').map(({address}) => address);
  const unheard = status.nodes.filter(node => node.health === 'up' && node.problem).map(({address}) => address);
  const served = sum(status.nodes.filter(node => node.health === 'up' && !node.is_shard_down).map(slotCount));
  const stopped = status.nodes.filter(node => node.is_shard_down).map(({address}) => address);
  const stuck = status.nodes.filter(node => node.lacks_quorum).map(({address}) => address);
  const lacksSlots = status.mode === 'cluster' && served < SLOTS;
  const isGroup = status.mode === 'group';
  const lacksPrimary = isGroup && served === 0;
  const detail = [
    lacksPrimary && 'The group has no working primary.',
    isGroup && stuck.length > 0 && 'Too few nodes are left for a failover.',
    lacksSlots && `${plural(SLOTS - served, 'slot')} without a working primary.`,
    !isGroup && stopped.length > 0 && `${plural(stopped.length, 'shard')} down: ${listNames(stopped)}.`,
    !isGroup && stuck.length > 0 && `${plural(stuck.length, 'shard')} without a quorum: ${listNames(stuck)}.`,
    down.length > 0 && `Unreachable: ${listNames(down)}.`,
    unheard.length > 0 && `No figures from ${listNames(unheard)}.`,
    critical > 0 && `${plural(critical, 'critical finding')}.`,
    warnings > 0 && `${plural(warnings, 'warning')}.`,
  ].filter(Boolean).join(' ');
  if (!status.serves || lacksPrimary) return {level: 'critical', headline: 'Down', detail: detail || 'This node rejects requests.'};
  if (lacksSlots || critical > 0) return {level: 'critical', headline: lacksSlots ? 'Some requests fail' : 'Needs action now', detail};
  if (detail) return {level: 'warning', headline: 'Serving, but needs attention', detail};
  return {level: 'good', headline: 'Healthy', detail: status.mode === 'cluster'
    ? `All ${plural(SLOTS, 'slot')} are served, and every node is up.`
    : isGroup ? 'The primary serves, and every node is up.' : 'The server reports no problems.'};
}

/** Returns why the cluster would stay down after losing this host, or ''. @param {Status} status @param {string} host */
function findOutage(status, host) {
  /** @param {ClusterNode} node */
  const remains = node => node.host !== host && node.health === 'up';
  /** @param {ClusterNode} node */
  const canTakeOver = node => {
    const summary = freshSummary(status, node);
    return remains(node) && summary?.in_sync !== false && (summary?.primary?.link ?? 'up') === 'up';
  };
  const voters = status.nodes.filter(node => node.slots.length > 0);
  const lost = voters.filter(node => !remains(node));
  const protectedIds = new Set(status.nodes.filter(canTakeOver).map(node => node.primary_id));
  const orphan = lost.find(({id}) => !protectedIds.has(id));
  if (orphan) return `${orphan.address} would have no synced replica to take over`;
  const remaining = new Set(status.nodes.filter(remains).map(({id}) => id));
  /** The primary breaks a tie. @param {ClusterNode} node */
  const losesQuorum = ({id, acceptors}) =>
    acceptors && 2 * acceptors.filter(each => remaining.has(each)).length + Number(remaining.has(id)) <= acceptors.length;
  if (voters.some(losesQuorum)) return 'too few nodes would remain for a quorum';
  if (voters.every(({acceptors}) => acceptors)) return '';
  return lost.length > 0 && 2 * lost.length >= voters.length ? 'too few primaries would remain to elect replacements' : '';
}

/** @param {Status} status @returns {Answer | null} */
export function judgeHostLoss(status) {
  if (status.mode === 'sentinel') return null;
  if (status.mode === 'standalone') {
    const summary = status.nodes[0].summary;
    const copies = summary?.replicas.filter(({online}) => online).length ?? 0;
    const state = summary?.primary ? `This is a replica of ${summary.primary.address}`
      : copies > 0 ? `This server has ${plural(copies, 'online replica')}` : '';
    return state ? {level: 'unknown', headline: 'Only with Sentinel', detail: `${state}. Without a cluster, a failover needs Sentinel or an operator.`}
      : {level: 'warning', headline: 'No', detail: 'This server has no replica.'};
  }
  const hosts = knownHosts(status);
  if (status.nodes.every(({slots}) => slots.length === 0)) return {level: 'unknown', headline: 'Not yet', detail: `The ${status.mode} has not formed.`};
  if (hosts.length <= 1) return {level: 'warning', headline: 'No', detail: 'All nodes run on one host.'};
  const troubled = status.nodes.find(node => node.is_shard_down || node.lacks_quorum);
  if (troubled) {
    const subject = status.mode === 'group' ? 'The group' : `The shard of ${troubled.address}`;
    return {level: 'warning', headline: 'No', detail: `${subject} ${troubled.is_shard_down ? 'is already down' : 'cannot fail over'}.`};
  }
  const fatal = hosts.filter(host => findOutage(status, host));
  if (fatal.length === 0)
    return {level: 'good', headline: 'Yes', detail: `If any one of the ${hosts.length} hosts fails, replicas on the others take over.`};
  const others = fatal.length > 1 ? ` It would not survive the loss of ${listNames(fatal.slice(1))} either.` : '';
  return {level: 'warning', headline: 'No', detail: `If ${fatal[0]} failed, ${findOutage(status, fatal[0])}.${others}`};
}

/** Adds up histories of different lengths, aligned at their newest samples. @param {number[][]} histories */
export function addHistories(histories) {
  const length = Math.min(HISTORY_SAMPLES, Math.max(0, ...histories.map(history => history.length)));
  return Array.from({length}, (_, index) => sum(histories.map(history => history[history.length - length + index] ?? 0)));
}
