"""The one list of what may differ between Skein's replies and redis-server's.

Replies are compared as bytes. Only where they are not equal is a row looked up here, by the
command's first word or two, and its comparison asked about the parsed replies. Errors are
never looked up: they are equal to the byte or wrong.
"""

MAY_DIFFER = {
    # command: how it is compared instead
    "CLIENT GETREDIR": "same_redirect",          # a client's id
    "CLIENT ID": "same_kind",                    # ids count what each server has opened before
    "CLIENT INFO": "client_lines",               # ids, addresses, ages, buffer sizes
    "CLIENT LIST": "client_lines",               # and their order, which redis turns round over time
    "CLIENT TRACKINGINFO": "same_redirect",
    "CLUSTER GETKEYSINSLOT": "same_set",         # order of keys
    "CLUSTER HELP": "help_text",                 # HELP is in our own words
    "CLUSTER INFO": "cluster_info",              # message counters; state while it settles
    "CLUSTER MYID": "same_shape",                # node ids are random
    "CLUSTER NODES": "cluster_nodes",            # ids, ports, times; handshakes; marks of slots that are gone
    "CLUSTER SHARDS": "cluster_map",
    "CLUSTER SLOTS": "cluster_map",
    "CLIENT HELP": "help_text",
    "COMMAND": "command_table",                  # commands of later milestones; order
    "COMMAND COUNT": "same_kind",
    "COMMAND DOCS": "command_docs",              # summaries are in our own words
    "COMMAND HELP": "help_text",
    "COMMAND INFO": "command_table",
    "COMMAND LIST": "subset_of_reference",
    "CONFIG GET": "config_map",                  # order; ports, folders, paths
    "CONFIG HELP": "help_text",
    "DEBUG HELP": "help_text",
    "DEBUG OBJECT": "debug_object",              # pointers, who shares it, LRU clocks, length in an RDB file
    "DUMP": "same_kind",                         # what LZF finds depends on what it packed before
    "EXPIRETIME": "near_seconds",
    "HELLO": "hello_map",                        # connection id
    "HGETALL": "same_pairs",                     # order, where a hash is no listpack
    "HKEYS": "same_set",
    "HRANDFIELD": "same_number",                 # chance
    "HSCAN": "scan_reply",
    "HVALS": "same_set",
    "INFO": "info_names",                        # values; Skein may have more fields
    "KEYS": "same_set",
    "OBJECT HELP": "help_text",
    "OBJECT IDLETIME": "same_kind",              # small numbers share one object, and its time, in redis
    "OBJECT REFCOUNT": "shared_by_exec",         # inside EXEC redis's queued SET still holds what it has set
    "PEXPIRETIME": "near_milliseconds",
    "PTTL": "near_milliseconds",
    "RANDOMKEY": "same_kind",                    # the driver checks that the key exists
    "SCAN": "scan_reply",                        # order of keys
    "SDIFF": "same_set",                         # order
    "SINTER": "same_set",
    "SMEMBERS": "same_set",
    "SPOP": "same_set",
    "SRANDMEMBER": "same_number",                # chance
    "SSCAN": "scan_reply",
    "SUNION": "same_set",
    "TIME": "same_kind",
    "TTL": "near_seconds",
    "XINFO CONSUMERS": "near_numbers",           # idle times
    "XINFO GROUPS": "without_lag",               # redis's lag is wrong, or unknown, where entries have gone
    "XINFO STREAM": "stream_facts",              # the same; times, and the nodes of a tree that only redis has
    "XPENDING": "near_numbers",                  # idle times
    "ZRANDMEMBER": "same_number",                # chance
    "ZSCAN": "scan_reply",
}

# Values of CONFIG GET that say where a server runs, not how it behaves.
PLACES = {b"port", b"dir", b"bind", b"logfile", b"pidfile", b"unixsocket", b"cluster-config-file", b"maxclients"}
# Fields of a CLIENT LIST line that depend on the moment or the allocator.
CLIENT_FIELDS = {"id", "addr", "laddr", "fd", "age", "idle", "qbuf", "qbuf-free", "argv-mem", "multi-mem", "rbs",
                 "rbp", "obl", "oll", "omem", "tot-mem"}


def may_differ(words, ours, theirs):
    """Whether two different parsed replies to the command `words` mean the same."""
    names = [word.decode("latin1").upper() for word in words[:2]]
    rule = MAY_DIFFER.get(" ".join(names)) or MAY_DIFFER.get(names[0] if names else "")
    # Redis takes an ERANGE of whatever came before for one of its own.
    if names[:1] in (["SORT"], ["SORT_RO"]) and theirs == ("-", b"ERR One or more scores can't be converted into double"):
        return ours[0] != "-"
    # A target that is named like the option is taken for it once more by redis's search for keys.
    if names in (["COMMAND", "GETKEYS"], ["COMMAND", "GETKEYSANDFLAGS"]):
        asked = [word.lower() for word in words[2:]]
        if asked[:1] == [b"sort"] and asked.count(b"store") > 1:
            return same_number(ours, theirs)
    # Where something is wrong in front of STORE redis looks for keys elsewhere, or for none.
    if names[:1] == ["GEORADIUS"] and (ours[0], theirs[0]) == ("-", "-"):
        return ours[1].startswith(b"CROSSSLOT") != theirs[1].startswith(b"CROSSSLOT")
    if not rule or "-" in (ours[0], theirs[0]):
        return False
    try:
        return RULES[rule](ours, theirs)
    except (TypeError, ValueError, AttributeError, IndexError):
        return False


def same_kind(ours, theirs):
    return ours[0] == theirs[0] and (ours[1] is None) == (theirs[1] is None)


def same_number(ours, theirs):
    """So many elements, of whatever they are."""
    if not same_kind(ours, theirs) or not isinstance(ours[1], list):
        return same_kind(ours, theirs)
    return len(ours[1]) == len(theirs[1])


def same_pairs(ours, theirs):
    def pairs(reply):
        return sorted(zip(map(repr, reply[1][0::2]), map(repr, reply[1][1::2])))

    return ours[0] == theirs[0] and len(ours[1]) == len(theirs[1]) and pairs(ours) == pairs(theirs)


def same_redirect(ours, theirs):
    """The same, but that where there is an id it is another."""
    if isinstance(ours[1], list) and isinstance(theirs[1], list):
        return ours[0] == theirs[0] and len(ours[1]) == len(theirs[1]) and all(map(same_redirect, ours[1], theirs[1]))
    return ours == theirs or ours[0] == theirs[0] == ":" and min(ours[1], theirs[1]) > 0


def shared_by_exec(ours, theirs):
    return ours == (":", 1) and theirs == (":", 2)


def same_shape(ours, theirs):
    """Same kinds all the way down, and strings of the same length."""
    if not same_kind(ours, theirs):
        return False
    if isinstance(ours[1], list):
        return len(ours[1]) == len(theirs[1]) and all(map(same_shape, ours[1], theirs[1]))
    return not isinstance(ours[1], bytes) or len(ours[1]) == len(theirs[1])


def same_set(ours, theirs):
    return ours[0] == theirs[0] and sorted(ours[1]) == sorted(theirs[1])


def scan_reply(ours, theirs):
    return ours[1][0] == theirs[1][0] and same_set(ours[1][1], theirs[1][1])


# The administrative commands that redis-server 7.0 lacks. All of them must be in the ACL category @dangerous.
OWN_ADMIN_COMMANDS = {
    b"cluster|bootstrap", b"cluster|dissolve", b"cluster|doctor", b"config|reload",
    b"cluster|migrateslots", b"cluster|getslotmigrations", b"cluster|cancelslotmigrations", b"cluster|syncslots",
    b"cluster|rebalance", b"cluster|drain", b"cluster|summary", b"cluster|apply", b"cluster|settings",
    b"commandlog|get", b"commandlog|len", b"commandlog|reset", b"hotkeys|get", b"hotkeys|reset", b"hotkeys|start", b"hotkeys|stop",
}
# These only hold subcommands, so ACL CAT does not list them.
OWN_CONTAINERS = {b"commandlog", b"hotkeys"}
# All commands that redis-server 7.0 lacks.
OWN_COMMANDS = OWN_ADMIN_COMMANDS | OWN_CONTAINERS | {
    b"waitaof", b"cluster|myshardid", b"cluster|slot-stats", b"clusterscan", b"commandlog|help", b"hotkeys|help",
    b"client|capa", b"script|show", b"increx", b"xackdel", b"xdelex", b"xnack",
    b"client|no-touch", b"client|setinfo", b"delex", b"delifeq", b"digest", b"msetex",
    b"hexpire", b"hpexpire", b"hexpireat", b"hpexpireat", b"hpersist", b"httl", b"hpttl", b"hexpiretime", b"hpexpiretime",
    b"hgetex", b"hgetdel", b"hsetex",
}


def subset_of_reference(ours, theirs):
    return ours[0] == theirs[0] and {item for item in ours[1] if item[1] not in OWN_COMMANDS} <= set(theirs[1])


def near_seconds(ours, theirs):
    return ours[0] == theirs[0] == ":" and min(ours[1], theirs[1]) >= 0 and abs(ours[1] - theirs[1]) <= 10


def near_milliseconds(ours, theirs):
    return ours[0] == theirs[0] == ":" and min(ours[1], theirs[1]) >= 0 and abs(ours[1] - theirs[1]) <= 10_000


def near_numbers(ours, theirs):
    """The same, but that numbers may be some thousands apart."""
    if ours[0] != theirs[0]:
        return False
    if isinstance(ours[1], list) and isinstance(theirs[1], list):
        return len(ours[1]) == len(theirs[1]) and all(map(near_numbers, ours[1], theirs[1]))
    if isinstance(ours[1], int) and isinstance(theirs[1], int):
        return abs(ours[1] - theirs[1]) <= 10_000
    return ours[1] == theirs[1]


def blank_lag(reply):
    kind, payload = reply
    if not isinstance(payload, list):
        return reply
    return kind, [("_", None) if at > 0 and payload[at - 1][1] == b"lag" else blank_lag(part) for at, part in enumerate(payload)]


def without_lag(ours, theirs):
    return blank_lag(ours) == blank_lag(theirs)


def stream_facts(ours, theirs):
    return near_numbers(blank_lag(ours), blank_lag(theirs))


def help_text(ours, theirs):
    lines = ours[1]
    return ours[0] == theirs[0] == "*" and len(lines) > 2 and all(kind == "+" for kind, _ in lines)


def client_lines(ours, theirs):
    def blanked(reply):
        lines = []
        for line in reply[1].decode().splitlines():
            pairs = [pair.partition("=") for pair in line.removeprefix("txt:").split(" ")]
            lines.append([(name, "" if name in CLIENT_FIELDS or name == "redir" and int(value) > 0 else value)
                          for name, _, value in pairs])
        return reply[0], sorted(lines)

    return blanked(ours) == blanked(theirs)


def as_pairs(reply):
    return list(zip(reply[1][0::2], reply[1][1::2]))


def config_map(ours, theirs):
    def meaning(reply):
        return {name[1]: b"" if name[1] in PLACES else value[1] for name, value in as_pairs(reply)}

    mine = meaning(ours)
    return ours[0] == theirs[0] and {name: mine.get(name) for name in meaning(theirs)} == meaning(theirs)


def hello_map(ours, theirs):
    def meaning(reply):
        return [(name, "" if name[1] == b"id" else value) for name, value in as_pairs(reply)]

    return ours[0] == theirs[0] and meaning(ours) == meaning(theirs)


def info_names(ours, theirs):
    def names(reply):
        return {line.split(":")[0] for line in reply[1].decode().removeprefix("txt:").splitlines()
                if not line.startswith(("cmdstat_", "errorstat_", "latency_percentiles_"))}

    return ours[0] == theirs[0] and names(theirs) <= names(ours)


def debug_object(ours, theirs):
    def fields(reply):
        # Of a list's nodes only that they are told of: ours have other sizes.
        words = [word.split(b":")[0] if word.startswith(b"ql_") else word for word in reply[1].split()]
        return [word for word in words if not word.startswith((b"at:", b"lru:", b"lru_seconds_idle:", b"refcount:",
                                                               b"serializedlength:"))]

    return ours[0] == theirs[0] and fields(ours) == fields(theirs)


def without_notes(key_spec):
    """Notes on keys are prose."""
    pairs = as_pairs(key_spec)
    return [pair for pair in pairs if pair[0][1] != b"notes"]


def command_rows(reply):
    """By name: the row of COMMAND INFO, its subcommands by name in turn."""
    return {row[1][0][1]: [*row[1][:8], list(map(without_notes, row[1][8][1])), command_rows(row[1][9])]
            for row in reply[1] if row[1] is not None}


# The columns of COMMAND INFO in which Skein agrees with only one of Redis 7.0 and 7.4, whichever version it reports.
# docs/reference/differences.md#redis-versions lists them.
ARITY, FLAGS, CATEGORIES, KEY_SPECS = 1, 2, 6, 8
COLUMNS_OF_ONE_VERSION = {
    **dict.fromkeys([b"zrank", b"zrevrank"], {ARITY}),
    **dict.fromkeys([b"blpop", b"brpop", b"blmove", b"brpoplpush", b"bzpopmin", b"bzpopmax", b"cluster|slots", b"cluster|shards"],
                    {FLAGS}),
    b"wait": {FLAGS, CATEGORIES},
    b"sinterstore": {KEY_SPECS},
}


def same_rows(mine, reference):
    """What there is has to be equal; commands and subcommands of later milestones may be missing."""
    def compared(name, row):
        return [value for column, value in enumerate(row[:9]) if column not in COLUMNS_OF_ONE_VERSION.get(name, ())]

    return all(name in reference and compared(name, row) == compared(name, reference[name]) and same_rows(row[9], reference[name][9])
               for name, row in mine.items() if name not in OWN_COMMANDS)


def command_table(ours, theirs):
    return ours[0] == theirs[0] and same_rows(command_rows(ours), command_rows(theirs))


def command_docs(ours, theirs):
    """The documentation's structure, without its prose."""
    def docs_by_name(reply):
        return {name[1]: structure(entry) for name, entry in as_pairs(reply)}

    def older_arguments(arguments):
        """Leaves out the options that came after Redis 7.0."""
        described = [{name[1]: value for name, value in as_pairs(each)} for each in arguments[1]]
        return [{name: older_arguments(value) if name == b"arguments" else value for name, value in each.items()}
                for each in described if each.get(b"since", ("$", b""))[1] < b"7.1"]

    def structure(entry):
        fields = {field[1]: value for field, value in as_pairs(entry)
                  if field[1] not in (b"summary", b"complexity", b"replaced_by")}
        if b"history" in fields:
            fields[b"history"] = [change[1][0] for change in fields[b"history"][1]]
        if b"arguments" in fields:
            fields[b"arguments"] = older_arguments(fields[b"arguments"])
        if b"subcommands" in fields:
            fields[b"subcommands"] = docs_by_name(fields[b"subcommands"])
        return fields

    def same_docs(mine, reference):
        for name, fields in mine.items():
            if name in OWN_COMMANDS:
                continue
            others = dict(reference.get(name, {}))
            fields = dict(fields)
            if not same_docs(fields.pop(b"subcommands", {}), others.pop(b"subcommands", {})) or fields != others:
                return False
        return True

    return ours[0] == theirs[0] and same_docs(docs_by_name(ours), docs_by_name(theirs))


def cluster_info(ours, theirs):
    def meaning(reply):
        lines = reply[1].decode().removeprefix("txt:").split("\r\n")
        return [line for line in lines if not line.startswith(("cluster_stats", "cluster_state:"))]

    return ours[0] == theirs[0] and meaning(ours) == meaning(theirs)


def cluster_nodes(ours, theirs):
    def meaning(reply):
        text = reply[1].decode().removeprefix("txt:")
        # Of a slot that was taken away meanwhile redis still says where it was going, even when it
        # comes in again.
        rows = [line.split(" ") for line in text.splitlines()]
        # Whom MEET named is tried again and again, and given up, each at its server's own moments.
        return [[row[2], *(word for word in row[6:] if not word.startswith("["))] for row in rows
                if "handshake" not in row[2]]

    return ours[0] == theirs[0] and meaning(ours) == meaning(theirs)


def cluster_map(ours, theirs):
    """CLUSTER SLOTS and SHARDS without ids, and without the numbers behind a name: ports, offsets."""
    def blanked(reply, after_name=False):
        kind, payload = reply
        if isinstance(payload, list):
            named = [False] + [not isinstance(item[1], (int, list)) for item in payload[:-1]]
            return kind, list(map(blanked, payload, named))
        if isinstance(payload, bytes) and len(payload) == 40:
            return kind, "id"
        return (kind, "place") if isinstance(payload, int) and after_name else reply

    return blanked(ours) == blanked(theirs)


RULES = {name: globals()[name] for name in set(MAY_DIFFER.values())}
