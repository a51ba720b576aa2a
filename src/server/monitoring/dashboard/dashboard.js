// Polls /status.json and draws the page.
import {SLOTS, addHistories, describeGuarantee, dropInvalidSummaries, freshSummary, groupBy, hasPeers, judgeGuarantee, judgeHealth, judgeLoss,
  knownHosts, knownZones, listNames, mergeFindings, plural, slotCount, sum} from './model.js';
import {element, formatBytes, formatCount, formatDuration, memoryChart, patch, progress, sparkline, svg, swatch} from './widgets.js';

/** @typedef {import('./model.js').Status} Status */
/** @typedef {import('./model.js').ClusterNode} ClusterNode */

const POLL_MS = 1000;
const TIMEOUT_MS = 5000;
// In a larger cluster, each host's nodes are folded away until it is clicked.
const MAX_EXPANDED_NODES = 24;
const PALETTE = ['#4c6ef5', '#12b886', '#f59f00', '#ae3ec9', '#15aabf', '#f06595', '#82c91e', '#e8590c', '#845ef7', '#a68a64'];
const ICONS = {good: 'M7 12.5l3.5 3.5L17 9', warning: 'M12 7v6m0 4v.1', critical: 'M8 8l8 8m0-8l-8 8', unknown: 'M8 12h8'};

/** The colour of each node's shard, which survives failovers and rebalancing. @type {Map<string, string>} */
const colours = new Map();
let coloursUsed = 0;

/** @param {Status} status */
function assignColours(status) {
  const ordered = [...status.nodes].sort((a, b) => (a.slots[0]?.[0] ?? SLOTS) - (b.slots[0]?.[0] ?? SLOTS));
  for (const [primary, shard] of groupBy(ordered, node => node.primary_id || node.id)) {
    let colour = colours.get(primary) ?? shard.map(({id}) => colours.get(id)).find(Boolean);
    if (!colour && shard.some(({slots}) => slots.length > 0))
      colour = PALETTE[coloursUsed++] ?? `hsl(${coloursUsed * 137.5 % 360} 62% ${48 + coloursUsed % 3 * 7}%)`;
    for (const {id} of shard) if (colour) colours.set(id, colour);
  }
}

/** @param {ClusterNode} node */
const colourOf = node => colours.get(node.id) ?? '#909bab';

/** @param {string} id @param {(Node | false | null)[]} children The section is hidden if there are none. */
function show(id, children) {
  const section = /** @type {HTMLElement} */ (document.getElementById(id));
  const present = children.filter(child => child instanceof Node);
  section.hidden = present.length === 0;
  patch(section, present);
}

/** Opens a new `details` element if the user has opened the one that it replaces. @param {string} key @param {HTMLElement} details */
function keepExpanded(key, details) {
  details.dataset.key = key;
  details.toggleAttribute('open', [...document.querySelectorAll('details[open]')].some(old => old.getAttribute('data-key') === key));
  return details;
}

/** @param {string} question @param {import('./model.js').Answer | null} answer */
const answerCard = (question, answer) => answer && element(`div.card.answer.${answer.level}`,
  svg('svg', {viewBox: '0 0 24 24', 'aria-hidden': 'true'}, svg('circle', {cx: 12, cy: 12, r: 12}), svg('path', {d: ICONS[answer.level]})),
  element('div', element('h2', question), element('p.headline', answer.headline), element('p', answer.detail)));

/** @param {Status} status */
function drawTotals(status) {
  const fresh = status.nodes.flatMap(node => freshSummary(status, node) ?? []);
  const primaries = hasPeers(status) ? fresh.filter(summary => !summary.primary) : fresh;
  const up = status.nodes.filter(({health}) => health === 'up').length;
  const partial = fresh.length < status.nodes.length ? ` (${fresh.length} of ${status.nodes.length} nodes)` : '';
  const shards = status.nodes.filter(({slots}) => slots.length > 0).length;
  // A witness stores no data, and so needs no limit.
  const limits = status.nodes.flatMap(node => node.is_witness ? [] : freshSummary(status, node)?.maxmemory ?? []);
  const limit = limits.every(bytes => bytes > 0) ? sum(limits) : 0;
  /** @param {string} name @param {string} value @param {Node | false} below */
  const tile = (name, value, below) => element('div.card.tile', element('p.label', name), element('p.figure', value), below);
  return [
    hasPeers(status) && tile('Nodes up', `${up} of ${status.nodes.length}`,
      element('p.note', `${status.mode === 'group' ? `Group ${status.group_name}` : plural(shards, 'shard')} on ${plural(knownHosts(status).length, 'host')}`,
        knownZones(status).length > 0 && ` in ${plural(knownZones(status).length, 'zone')}`)),
    tile('Requests per second' + partial, formatCount(sum(fresh.map(({requests}) => requests))),
      sparkline(addHistories(fresh.map(summary => summary.request_history)), 'Requests per second', formatCount)),
    tile('Memory' + partial, formatBytes(sum(fresh.map(({memory}) => memory))),
      memoryChart(addHistories(fresh.map(summary => summary.memory_history)), limit)),
    status.mode !== 'sentinel' && tile('Keys' + partial, formatCount(sum(primaries.map(({keys}) => keys))),
      status.mode === 'cluster' && element('p.note', 'On primaries')),
  ];
}

/** @param {Status} status */
function drawMap(status) {
  if (status.mode !== 'cluster') return [];
  const owners = status.nodes.filter(({slots}) => slots.length > 0).sort((a, b) => a.slots[0][0] - b.slots[0][0]);
  const unowned = SLOTS - sum(owners.map(slotCount));
  /** @param {ClusterNode} node */
  const describe = node => plural(slotCount(node), 'slot') + (node.health !== 'up' ? ', unreachable' : node.is_shard_down ? ', down' : '');
  const ranges = owners.map(node => svg('path', {
    class: node.is_shard_down ? 'down' : node.health, fill: colourOf(node), 'data-owner': node.address,
    d: node.slots.map(([first, last]) => `M${first} 0H${last + 1}V1H${first}Z`).join(''),
  }, svg('title', {}, `${node.address}: ${describe(node)}`)));
  return [element('h2', 'Slots'), element('div.card',
    element('div.strip', svg('svg', {viewBox: `0 0 ${SLOTS} 1`, preserveAspectRatio: 'none', role: 'img', 'aria-label': 'The owner of each slot'}, ...ranges)),
    element('p.axis', ...[0, 4096, 8192, 12288, SLOTS - 1].map(slot => element('span', String(slot)))),
    element(owners.length > 12 ? 'ul.legend.dense' : 'ul.legend',
      ...owners.map(node => element('li', swatch(colourOf(node)), node.address, element('span.note', describe(node)))),
      unowned > 0 && element('li.critical', `${plural(unowned, 'slot')} without an owner`)))];
}

/** @param {Status} status */
function drawActivity(status) {
  /** @param {string} title @param {string} detail @param {[number, number]} [share] */
  const row = (title, detail, share) =>
    element('li', element('p', element('strong', title), element('span.note', detail)), share && progress(title, ...share));
  const rows = status.nodes.flatMap(node => {
    const {rebalance: run, migration, primary, loading, open_slots: open} = freshSummary(status, node) ?? {};
    const target = status.nodes.find(({id}) => id === migration?.target)?.address ?? 'another node';
    const name = run?.operation === 'drain' ? `Draining ${node.address}` : 'Rebalancing';
    return [
      run && ['running', 'stopping'].includes(run.state) && row(name, `${run.moved} of ${run.total} slots moved`
        + (run.seconds_left >= 0 ? `, about ${formatDuration(run.seconds_left)} left` : ''), [run.moved, run.total]),
      run?.state === 'failed' && row(`${name} has failed`, run.message),
      migration && row(`Moving slots ${migration.slots}`, `from ${node.address} to ${target} (${migration.state})`),
      !!open && row(`Moving ${plural(open, 'slot')} key by key`, `from ${node.address}`),
      loading && row(`${node.address} is loading`, formatBytes(loading.loaded), [loading.loaded, loading.total]),
      !loading && primary?.link === 'syncing'
        && row(`Full sync of ${node.address}`, `${formatBytes(primary.received)} received`, [primary.received, primary.total]),
    ];
  }).filter(Boolean);
  return rows.length === 0 ? [] : [element('h2', 'In progress'), element('ul.card.rows', ...rows)];
}

/** @param {Status} status */
function drawFindings(status) {
  /** @param {{severity: string, title: string, name: string, reporters: string[]}} finding */
  const heading = ({severity, title, name, reporters}) => [
    element(`span.badge.${['critical', 'warning'].includes(severity) ? severity : 'unknown'}`, severity),
    Object.assign(element('strong', title), {title: name}),
    hasPeers(status) && element('span.note', `reported by ${listNames(reporters)}`)];
  const rows = mergeFindings(status).map(cause => element('li',
    element('p', ...heading(cause)), ...cause.texts.map(text => element('p', text)),
    ...cause.cures.map(cure => element('p.fix', element('strong', 'Fix: '), cure)),
    cause.consequences.length > 0 && element('div.consequences', element('p.label', 'Consequences'),
      ...cause.consequences.map(each => keepExpanded(`${cause.key} ${each.title}`, element('details',
        element('summary', ...heading(each)), ...each.texts.map(text => element('p', text)),
        ...each.cures.map(cure => element('p.note', 'Only if the cause cannot be fixed: ', cure))))))));
  return rows.length === 0 ? [] : [element('h2', 'Findings'), element('ul.card.rows', ...rows)];
}

/** @param {Status} status @param {ClusterNode} node @param {ClusterNode | undefined} primary */
function describeRole(status, node, primary) {
  if (status.mode === 'sentinel') return 'Sentinel';
  if (node.is_replica) return `Replica of ${primary?.address ?? node.summary?.primary?.address ?? 'an unknown node'}`;
  if (status.mode === 'standalone') return 'Primary';
  if (node.is_witness) return 'Witness';
  // A replaced primary has neither slots nor a primary until it returns.
  if (node.slots.length === 0 && node.health !== 'up')
    return status.failovers.some(({former}) => former === node.address) ? 'Former primary' : 'Role unknown';
  if (status.mode === 'group') return node.slots.length > 0 ? 'Primary' : 'Not joined';
  return node.slots.length > 0 ? `Primary of ${plural(slotCount(node), 'slot')}` : 'No slots';
}

/** Returns a badge's class and text. @param {Status} status @param {ClusterNode} node */
function describeState(status, node) {
  const summary = freshSummary(status, node);
  if (node.health !== 'up') return ['critical', node.health === 'down' ? 'down' : 'no answer'];
  if (node.is_shard_down) return ['critical', status.mode === 'group' ? 'not serving' : 'shard down'];
  if (node.lacks_quorum) return ['critical', 'no quorum'];
  if (!summary) return ['unknown', node.summary ? 'stale' : 'no figures'];
  if (summary.readiness !== 'ready') return ['warning', summary.readiness];
  if (summary.primary && summary.primary.link !== 'up') return ['warning', `link ${summary.primary.link}`];
  return ['good', node.is_replica && summary.in_sync ? 'in sync' : 'up'];
}

/** @param {import('./model.js').ReplicaLink} link */
const describeLag = link => !link.online ? 'syncing'
  : `${formatBytes(link.lag_bytes)} behind` + (link.lag_seconds > 1 ? `, silent for ${formatDuration(link.lag_seconds)}` : '');

/** @param {{state: string, reason: string}} guarantee */
function drawGuarantee({state, reason}) {
  const [level, words] = describeGuarantee(state);
  return element(`p.note.guarantee.${level}`, level === 'good' ? words : `${words}, because ${reason}`);
}

/** @param {Status} status @param {ClusterNode} node @param {ClusterNode | undefined} primary */
function drawNode(status, node, primary) {
  const {summary} = node;
  const [level, state] = describeState(status, node);
  const isStale = summary !== null && !freshSummary(status, node);
  const link = primary && freshSummary(status, primary)?.replicas.find(({address}) => address === node.address);
  const row = element(isStale ? 'li.stale' : 'li',
    element('p.title', status.mode === 'cluster' && swatch(colourOf(node)), element('strong', node.address), element(`span.badge.${level}`, state)),
    node.hostname && element('p.note', node.hostname),
    element('p.note', describeRole(status, node, primary), link && ` · ${describeLag(link)}`),
    node.guarantee && drawGuarantee(node.guarantee),
    summary && element('div.charts',
      element('div', element('p', formatCount(summary.requests), element('span.note', 'requests/s')),
        sparkline(summary.request_history, 'Requests per second', formatCount)),
      element('div', element('p', formatBytes(summary.memory), element('span.note', summary.maxmemory > 0 ? `of ${formatBytes(summary.maxmemory)}` : 'memory')),
        memoryChart(summary.memory_history, summary.maxmemory))),
    ...(status.mode === 'standalone' ? summary?.replicas ?? [] : []).map(each => element('p.note', `Replica ${each.address} · ${describeLag(each)}`)),
    isStale && element('p.note', `These figures are ${formatDuration(node.age_ms / 1000)} old.`),
    node.problem && node.health === 'up' && element('p.note', node.problem));
  row.dataset.node = node.address;
  return row;
}

/** @param {Status} status */
function drawHosts(status) {
  const {compare} = new Intl.Collator('en', {numeric: true});
  const byId = new Map(status.nodes.map(node => [node.id, node]));
  const ordered = [...status.nodes].sort((a, b) => compare(a.zone ?? '', b.zone ?? '') || compare(a.host, b.host)
    || Number(a.is_replica) - Number(b.is_replica) || compare(a.address, b.address));
  const cards = [...groupBy(ordered, ({host}) => host)].map(([host, nodes]) => {
    const zones = [...new Set(nodes.flatMap(({zone}) => zone && zone !== host ? zone : []))];
    const name = element('h3', host || 'Unknown address', zones.length > 0 && ` · zone ${listNames(zones)}`);
    const list = element('ul.nodes', ...nodes.map(node => drawNode(status, node, node.primary_id ? byId.get(node.primary_id) : undefined)));
    if (status.nodes.length <= MAX_EXPANDED_NODES) return element('div.card', name, list);
    const fresh = nodes.flatMap(node => freshSummary(status, node) ?? []);
    const troubled = nodes.filter(node => describeState(status, node)[0] !== 'good').length;
    const card = element('details.card', element('summary', name,
      element(troubled > 0 ? 'span.badge.warning' : 'span.badge.good', troubled > 0 ? `check ${troubled} of ${nodes.length}` : `${nodes.length} up`),
      element('span.note', `${formatCount(sum(fresh.map(({requests}) => requests)))} requests/s · ${formatBytes(sum(fresh.map(({memory}) => memory)))}`)), list);
    return keepExpanded(host, card);
  });
  return [element('h2', hasPeers(status) ? 'Hosts' : 'Server'), element('div.hosts', ...cards)];
}

/** @param {Status} status */
function drawFailovers(status) {
  if (!hasPeers(status)) return [];
  const rows = [...status.failovers].reverse().map(({unix_ms: time, primary, former}) =>
    element('li', element('p', element('strong', `${primary} replaced ${former}`), element('span.note', new Date(time).toLocaleString()))));
  return [element('h2', 'Recent failovers'), element('ul.card.rows', ...rows, rows.length === 0 && element('li.note', 'This node has seen none.'))];
}

/** @param {Status} status */
function draw(status) {
  dropInvalidSummaries(status);
  assignColours(status);
  const health = judgeHealth(status);
  const self = status.nodes.find(({id}) => id === status.self_id);
  document.title = `${health.headline} · Skein`;
  show('source', [new Text(`${status.version} · ${hasPeers(status) ? `as seen by ${self?.address}` : status.mode}`)]);
  show('verdict', [answerCard(`Is the ${hasPeers(status) ? status.mode : 'server'} healthy?`, health),
    answerCard('Would it survive the loss of a host?', judgeLoss(status, 'host')),
    answerCard('Would it survive the loss of a zone?', judgeLoss(status, 'zone')),
    answerCard('Do acknowledged writes survive a fault?', judgeGuarantee(status))]);
  show('survival', status.survival ? [element('p.card', status.survival)] : []);
  show('totals', drawTotals(status));
  show('map', drawMap(status));
  show('activity', drawActivity(status));
  show('findings', drawFindings(status));
  show('hosts', drawHosts(status));
  show('failovers', drawFailovers(status));
}

/** @type {Date | undefined} */
let updatedAt;

async function poll() {
  const isFirst = !updatedAt;
  try {
    // The page's own address may contain a password, which fetch() does not accept.
    const response = await fetch(new URL('status.json', location.origin + location.pathname), {signal: AbortSignal.timeout(TIMEOUT_MS)});
    if (!response.ok) throw new Error(await response.text());
    draw(await response.json());
    updatedAt = new Date();
    document.body.classList.remove('offline');
    show('freshness', [element('span.badge.good', 'Live')]);
  } catch (error) {
    const age = updatedAt ? ` Everything below is from ${updatedAt.toLocaleTimeString()}.` : '';
    const reason = String(error instanceof Error ? error.message : error).trim();
    document.title = 'Stale · Skein';
    document.body.classList.add('offline');
    show('freshness', [element('span.badge.critical', 'Stale')]);
    show('verdict', [answerCard('Is it healthy?', {level: 'unknown', headline: 'Unknown', detail: `This node does not answer (${reason}).${age}`})]);
  }
  // The first request makes the server ask the other nodes, so the second follows soon.
  setTimeout(poll, isFirst && updatedAt ? POLL_MS / 5 : POLL_MS);
}

poll();
