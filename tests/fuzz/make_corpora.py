#!/usr/bin/python3
"""Writes the seed files of the corpora: corpus/<target>/<what it shows>.

The files are committed; this is how they came about, and where to add more of their kind.
What a fuzzer has found is added by hand beside them, so nothing is ever deleted here.
"""

import json
import pathlib
import struct

HERE = pathlib.Path(__file__).resolve().parent
CORPUS = HERE / "corpus"
RECORDED_PACKETS = HERE.parent / "unit" / "cluster" / "bus" / "redis_7_0_15_packets.txt"
FAMILIES = HERE.parent / "data" / "families"
CONFIGURATIONS = HERE.parent.parent / "conf"

OWN, KNOWN, REPLICA, UNKNOWN = (letter * 40 for letter in "abcd")


def write(target, name, data):
    folder = CORPUS / target
    folder.mkdir(parents=True, exist_ok=True)
    (folder / name).write_bytes(data if isinstance(data, bytes) else data.encode())


def request(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


# --- Requests. Nothing in here, or near it, ends or silences a server: the end-to-end test sends it.

def resp():
    put = lambda name, data: write("resp", name, data)
    put("get", request("GET", "key"))
    put("set_binary", request("SET", b"\0\r\n\xff", b"$5\r\nhello"))
    put("pipeline", b"".join([request("SET", "a", "1"), request("INCR", "a"), b"PING\r\n", request("GET", "a")]))
    put("empty_words", request("SET", "", "") + request("GET", ""))
    put("nothing", b"\r\n\n*0\r\n*-1\r\nPING\r\n")
    put("inline", b"SET key 'it''s'\r\nSET key \"a\\x41\\n\\\"\"\nGET   key  \r\n")
    put("inline_unbalanced", b"SET key \"half\r\nPING\r\n")
    put("inline_quote_then_text", b"SET key \"half\"more\r\n")
    put("inline_http", b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n")
    put("inline_zero_byte", b"PI\0NG\r\nPING\r\n")
    put("array_cut", b"*3\r\n$3\r\nSET\r\n$3\r\nk")
    put("array_count_no_number", b"*x\r\n")
    put("array_count_leading_zero", b"*01\r\n$4\r\nPING\r\n")
    put("array_count_plus", b"*+1\r\n$4\r\nPING\r\n")
    put("array_count_huge", b"*2147483647\r\n$4\r\nPING\r\n")
    put("array_count_overflow", b"*2147483648\r\n")
    put("array_count_overflow_64", b"*9223372036854775808\r\n")
    put("array_count_zero_byte", b"*1\0\r\n$4\r\nPING\r\n")
    put("array_eleven", request(*["MGET"] + ["k"] * 10))
    put("bulk_no_dollar", b"*1\r\n+PING\r\n")
    put("bulk_negative", b"*1\r\n$-1\r\n")
    put("bulk_huge", b"*2\r\n$3\r\nGET\r\n$536870912\r\nx")
    put("bulk_overflow", b"*2\r\n$3\r\nGET\r\n$536870913\r\n")
    put("bulk_overflow_64", b"*2\r\n$3\r\nGET\r\n$18446744073709551615\r\n")
    put("bulk_wrong_end", b"*1\r\n$4\r\nPINGxxPING\r\n")
    put("bulk_beyond_unauthenticated", request("SET", "k", b"v" * 16385))
    put("bulk_at_unauthenticated", request("SET", "k", b"v" * 16384))
    put("line_too_long", b"*1\r\n$" + b"1" * 66000)
    put("crlf_halves", b"*1\r$4\r\nPING\r\n")
    put("mixed_protocols", b"*1\r\n$4\r\nPING\r\nPING\r\n*2\r\n$4\r\nECHO\r\n$2\r\nhi\r\n")
    put("many_requests", b"".join(request("SET", f"k{i}", i) for i in range(100)))
    put("auth_in_the_middle", request("AUTH", "x") + request("SET", "k", b"v" * 20000) + request("AUTH", "a", "b", "c"))
    put("hello", request("HELLO", 3) + request("HELLO", 2, "AUTH", "default", "x") + request("HELLO", 99))
    put("multi", request("MULTI") + request("SET", "a", 1) + request("NOSUCH") + request("EXEC") + request("DISCARD"))
    put("watch", request("WATCH", "a", "a") + request("MULTI") + request("UNWATCH") + request("EXEC"))
    put("reset_quit", request("RESET") + request("SELECT", 1) + request("QUIT") + request("GET", "a"))
    edges = [0, -1, 2147483647, -2147483648, 9223372036854775807, -9223372036854775808, 18446744073709551616, "x", ""]
    put("numbers_incr", b"".join(request("INCRBY", "n", edge) + request("DECRBY", "n", edge) for edge in edges))
    put("numbers_float", b"".join(request("INCRBYFLOAT", "f", edge)
                                  for edge in ["1e308", "1e4932", "-inf", "nan", "0x10", "1e-400", " 1", "1 ", "5e"]))
    put("numbers_range", b"".join(request("GETRANGE", "k", a, b) + request("SETRANGE", "k", a, "")
                                  for a in edges for b in (0, -1, 9223372036854775807)))
    put("numbers_setrange", request("SETRANGE", "k", 4294967295, "x") + request("SETRANGE", "k", 9999999999, "x"))
    put("numbers_expire", b"".join(request(name, "k", edge) for edge in edges
                                   for name in ("EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT")))
    put("numbers_set", b"".join(request("SET", "k", "v", unit, edge) for edge in edges
                                for unit in ("EX", "PX", "EXAT", "PXAT")))
    put("numbers_select", b"".join(request("SELECT", edge) + request("MOVE", "k", edge) for edge in edges))
    put("numbers_scan", b"".join(request("SCAN", edge, "COUNT", edge) for edge in edges))
    put("set_options", request("SET", "k", "v", "NX", "XX") + request("SET", "k", "v", "KEEPTTL", "EX", 1, "GET"))
    put("scan_options", request("SCAN", 0, "MATCH", "a*", "TYPE", "string", "COUNT") + request("SCAN", "0x", "NOPE", 1))
    put("pattern_of_stars", request("KEYS", "*a" * 200 + "b") + request("SCAN", 0, "MATCH", "[" * 500))
    put("lcs", request("MSET", "x", b"ab" * 300, "y", b"ba" * 300) + request("LCS", "x", "y", "IDX", "MINMATCHLEN", -1)
        + request("LCS", "x", "y", "LEN", "IDX"))
    put("unknown_commands", request("NOSUCH" * 40, "a" * 200, b"\r\n\0") + request("") + request("GET|x")
        + request("CONFIG|GET", "*") + request("CLIENT", "NOSUCH"))
    put("getkeys_eval", request("COMMAND", "GETKEYS", "EVAL", "x", 2147483647)
        + request("COMMAND", "GETKEYSANDFLAGS", "EVAL", "x", -1, "k"))
    put("command_docs", request("COMMAND", "DOCS", "get", "config|get", "nosuch", "") + request("COMMAND", "INFO", "x|y"))
    put("command_list", request("COMMAND", "LIST", "FILTERBY", "PATTERN", "*" * 300 + "x") + request("COMMAND", "COUNT", 1))
    put("config_get", request("CONFIG", "GET", "*", "max*", "[", "\\") + request("CONFIG", "GET"))
    put("config_set", request("CONFIG", "SET", "maxmemory", "x") + request("CONFIG", "SET", "hz", "10", "hz", "11")
        + request("CONFIG", "SET", "nosuch", "1") + request("CONFIG", "SET", "slowlog-max-len", -1))
    put("client", request("CLIENT", "SETNAME", "a b") + request("CLIENT", "LIST", "ID", edges[4], "x")
        + request("CLIENT", "NO-EVICT", "maybe") + request("CLIENT", "TRACKING", "on"))
    put("slowlog", b"".join(request("SLOWLOG", "GET", edge) for edge in edges) + request("SLOWLOG", "RESET", "x"))
    put("latency", request("LATENCY", "HISTOGRAM", "get", "nosuch") + request("LATENCY", "GRAPH", "x"))
    put("object", request("OBJECT", "FREQ", "k") + request("OBJECT", "ENCODING") + request("MEMORY", "USAGE", "k", "SAMPLES", -1))
    put("cluster_slots", b"".join(request("CLUSTER", "COUNTKEYSINSLOT", edge) + request("CLUSTER", "GETKEYSINSLOT", 0, edge)
                                  for edge in edges))
    put("cluster_setslot", request("CLUSTER", "SETSLOT", 16384, "STABLE") + request("CLUSTER", "SETSLOT", 1, "NODE", UNKNOWN)
        + request("CLUSTER", "SETSLOT", 1, "MIGRATING", OWN) + request("CLUSTER", "KEYSLOT", b"{\0}{"))
    put("cluster_members", request("CLUSTER", "MEET", "999.1.1.1", 70000) + request("CLUSTER", "FORGET", UNKNOWN)
        + request("CLUSTER", "REPLICATE", "x") + request("CLUSTER", "REPLICAS", "") + request("CLUSTER", "SHARDS", 1))
    put("keys_many", request("DEL", *["k"] * 500) + request("MSET", "a") + request("MSETNX", "a", 1, "b"))
    put("copy_rename", request("COPY", "a", "a") + request("COPY", "a", "b", "DB", 99999999999) + request("RENAME", "x", "y"))


# --- Calls: a line each.

def keys():
    put = lambda name, *lines: write("keys", name, "".join(line + "\n" for line in lines))
    put("plain", "GET k", "SET k v EX 10", "GETRANGE k 0 -1")
    put("too_few", "GET", "SET k", "MSET k", "EVAL", "EVAL x")
    put("too_many", "GET a b", "SELECT 0 1 2")
    put("every_second", "MSET a 1 b 2 c 3", "MSET a 1 b", "MSETNX a 1")
    put("to_the_end", "DEL a b c", "MGET a", "EXISTS a a a", "UNLINK k", "TOUCH")
    put("count_huge", "EVAL x 2147483647", "EVAL x 9223372036854775807 a", "EVALSHA x 18446744073709551615 a")
    put("count_negative", "EVAL x -1 a", "EVAL x -2147483648", "FCALL f -9223372036854775808 k")
    put("count_no_number", "EVAL x y z", "EVAL x 1.0 k", "EVAL x 01 k", "EVAL x +1 k", 'EVAL x "" k')
    put("count_fits", "EVAL x 2 a b", "EVAL x 2 a", "EVAL x 0", "EVAL x 0 a", "EVAL_RO x 1 k arg")
    put("count_later", "ZUNIONSTORE d 2 a b WEIGHTS 1 2", "ZINTER 3 a b", "SINTERCARD 1 k LIMIT 0", "LMPOP 1 k LEFT",
        "BLMPOP 0 2 a b LEFT", "ZMPOP 99999999999 k MIN")
    put("keyword", "XREAD COUNT 2 STREAMS a b 0 0", "XREAD STREAMS a b c 0 0", "XREAD STREAMS", "XREADGROUP GROUP g c STREAMS a >",
        "MIGRATE h 1 '' 0 10 KEYS a b", "MIGRATE h 1 k 0 10 KEYS", "SORT k BY x STORE d", "GEORADIUS k 1 2 3 m STORE d")
    put("containers", "OBJECT ENCODING k", "OBJECT", "MEMORY USAGE k", "CONFIG GET x", "XINFO STREAM s", "CLUSTER KEYSLOT k")
    put("itself", "COMMAND GETKEYS COMMAND GETKEYS GET k", "COMMAND GETKEYS EVAL x 2147483647", "COMMAND")
    put("unknown", "NOSUCH a b", "'' a", "GET|x k", "'config|get' a", "\\x00\\xff k")
    put("no_keys", "PING", "MULTI", "INFO server", "SHUTDOWN NOSAVE", "DEBUG SLEEP 0")
    put("quoted", '"GET" "a\\x00b"', "SET 'it\\'s' \"\\r\\n\"", "MGET '' '' ''")
    put("copy_rename", "COPY a b DB 1 REPLACE", "RENAME a b", "RENAMENX a b", "MOVE k 1", "LCS a b LEN")
    put("watch", "WATCH a b c", "UNWATCH", "SUBSCRIBE c", "SPUBLISH c m", "SSUBSCRIBE a b")
    put("long", "DEL " + " ".join(f"k{i}" for i in range(600)))


# --- Packets. A MEET is answered, so where they lead nobody listens: ports 7 and 9 of loopback.

# --- Calls on data: each family's commands, in an order in which they find something.

# A stream of eight entries, of which five are pending in group g and two in group h.
PENDING_ENTRIES = ("".join(f"XADD s {number} f v\n" for number in range(1, 9)) + "XGROUP CREATE s g 0\nXGROUP CREATE s h 0\n" +
                   "XREADGROUP GROUP g a COUNT 5 STREAMS s >\nXREADGROUP GROUP h b COUNT 2 STREAMS s >\n")

CALLS = {
    "increx": "INCREX n\nINCREX n BYINT -9 LBOUND 0 UBOUND 5 SATURATE EX 10 ENX\nINCREX n BYINT 9223372036854775807 PERSIST\n"
              "INCREX f BYFLOAT 0.1 UBOUND 1e308 PXAT 9000000000000\nINCREX f BYFLOAT -1 EXAT 1\n",
    "newer_operators": "MSET a abcdefghijk b 12 c xyz\nBITOP DIFF d a b c\nBITOP DIFF1 e b a\nBITOP ANDOR d d a none\nBITOP ONE a a b c\n"
                       "ZADD y 0.1 a 5 c\nSADD z a b\nZUNIONSTORE u 2 z y WEIGHTS 0.1 inf AGGREGATE COUNT\n"
                       "ZINTERSTORE y 2 u y AGGREGATE COUNT\nZRANK u a WITHSCORE\nZSCAN u 0 NOSCORES\n",
    "field_ttls": "HSETEX h FNX PX 5000 FIELDS 3 a 1 b 2 c 3\nHEXPIRE h 100 GT FIELDS 2 a d\nHINCRBYFLOAT h a 0.1\nHSET h d 4 e 5\n"
                  "HGETEX h PERSIST FIELDS 1 b\nHPEXPIREAT h 1 FIELDS 1 c\nHGETDEL h FIELDS 1 d\nHTTL h FIELDS 1 a\nHSCAN h 0 NOVALUES\n",
    "stream_deletions": PENDING_ENTRIES + "XDELEX s IDS 1 3\nXDELEX s DELREF IDS 2 1 9\nXACKDEL s g ACKED IDS 3 2 3 4\n"
                        "XACKDEL s h KEEPREF IDS 1 2\nXREAD STREAMS s +\n",
    "stream_trims": PENDING_ENTRIES + "XACK s g 2\nXACK s h 2\nXTRIM s ACKED MAXLEN 2\nXADD s DELREF MINID ~ 4 LIMIT 10 9 f v\n"
                    "XTRIM s MAXLEN = 5 KEEPREF\n",
    "stream_releases": PENDING_ENTRIES + "XNACK s g SILENT IDS 2 1 9\nXNACK s h FATAL IDS 1 7 FORCE\n"
                       "XREADGROUP GROUP g c CLAIM 50 STREAMS s >\nXREADGROUP GROUP g d BLOCK 0 CLAIM 50 STREAMS s >\nXDEL s 3\n"
                       "XNACK s g FAIL IDS 2 2 3 RETRYCOUNT 7\nXAUTOCLAIM s h e 50 0\n",
    "conditions": "SET a 3 IFNE 1 EX 100\nDIGEST a\nSET a 4 IFDEQ 7324dc1e7e9474f0 GET KEEPTTL\nMSETEX 2 a 1 b 2 PX 5000\n"
                  "MSETEX 1 b 3 XX KEEPTTL\nDELEX a IFEQ 1\nDELIFEQ b 3\n",
    "strings": """SET a 1
INCR a
INCRBYFLOAT a 0.5
APPEND b hello
SETRANGE b 9 x
GETRANGE b -3 -1
MSET a 1 b 2 c 3
MSETNX a 1 d 4
GETEX a EX 100
GETDEL b
SET c v XX GET KEEPTTL
LCS a c IDX MINMATCHLEN 1 WITHMATCHLEN
DECRBY a 9223372036854775807""",
    "bits": """SETBIT a 7 1
SETBIT a 100 1
BITCOUNT a 0 -1 BIT
BITPOS a 1 2 -1 BYTE
BITFIELD a SET u8 #1 200 OVERFLOW SAT INCRBY i5 3 9 GET u63 0
BITFIELD_RO a GET i64 5
SET b \\xff\\x0f
BITOP XOR c a b none
BITOP NOT d a""",
    "lists": """RPUSH l a b c d e f g
LPUSH l 1 2 3 "a longer element than there is room for in a small list of packed ones"
LINSERT l BEFORE c x
LSET l -1 y
LREM l -2 a
LPOS l 1 RANK -1 COUNT 0 MAXLEN 5
LTRIM l 1 -2
LMOVE l m LEFT RIGHT
RPOPLPUSH l l
LMPOP 2 none l RIGHT COUNT 2
LPOP l 3
LRANGE l -100 100""",
    "sets": """SADD s 1 2 3
SADD s 4 70000 5000000000
SADD s text
SADD t 3 4 text other
SMOVE s t 1
SINTERCARD 2 s t LIMIT 1
SDIFFSTORE u s t
SUNIONSTORE s s t u
SINTERSTORE none t u
SRANDMEMBER s -5
SPOP s 2
SREM s 3 text
SSCAN s 0 MATCH *t* COUNT 3
SMISMEMBER s 4 text""",
    "hashes": """HSET h f v g 1
HINCRBY h g 41
HINCRBYFLOAT h g 1.5e3
HSETNX h k v
HSET h "a field longer than eight" v
HRANDFIELD h -3 WITHVALUES
HDEL h f none
HMGET h g k none
HSCAN h 0 COUNT 100
HSTRLEN h k
HGETALL h""",
    "zsets": """ZADD z 1 a 2 b 2 c inf d -inf e
ZADD z GT CH 3 a 1 b
ZADD z XX INCR 0.1 a
ZINCRBY z -1 "a member longer than eight"
ZRANGE z (1 +inf BYSCORE LIMIT 1 2 WITHSCORES
ZADD y 0 a 0 b 0 c 0 d
ZRANGE y [a (d BYLEX REV
ZRANGESTORE x y [b + BYLEX
ZUNIONSTORE u 2 z y WEIGHTS 2 0.5 AGGREGATE MAX
ZINTERSTORE v 2 z y
ZDIFFSTORE w 2 z y
ZINTERCARD 2 z y LIMIT 3
ZREMRANGEBYSCORE z -inf (0
ZREMRANGEBYLEX y - [b
ZREMRANGEBYRANK u 0 -3
ZPOPMAX z 2
ZMPOP 2 none u MIN COUNT 2
ZRANDMEMBER y -4 WITHSCORES
ZRANK u a
ZSCAN u 0""",
    "streams": """XADD s 1-1 a 1 b 2
XADD s 1-* a 2 b 3
XADD s * a 3 c 4
XADD s NOMKSTREAM MAXLEN ~ 3 LIMIT 5 99999999999999-1 a 4
XGROUP CREATE s g 0 ENTRIESREAD 1
XREADGROUP GROUP g one COUNT 2 STREAMS s >
XPENDING s g IDLE 0 - + 5
XCLAIM s g two 0 1-1 JUSTID
XAUTOCLAIM s g three 0 0 COUNT 1
XDEL s 1-1
XACK s g 1-2
XTRIM s MINID = 5
XSETID s 99999999999999-9 ENTRIESADDED 10 MAXDELETEDID 1-2
XGROUP DELCONSUMER s g one
XINFO STREAM s FULL
XRANGE s (1-1 + COUNT 2
XREVRANGE s + -
XREAD COUNT 1 STREAMS s none 0 $""",
    "counts": """PFADD p a b c d e f g h i j
PFADD q 1 2 3
PFMERGE r p q
PFCOUNT r p q
SETRANGE r 20 x
PFADD r z""",
    "places": """GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania
GEOADD g XX CH 13.4 38.1 Palermo
GEOSEARCH g FROMLONLAT 15 37 BYBOX 400 400 km ASC COUNT 1 ANY WITHCOORD WITHDIST WITHHASH
GEOSEARCHSTORE d g FROMMEMBER Palermo BYRADIUS 300 km STOREDIST
GEORADIUS g 15 37 200 km STORE e
GEODIST g Palermo Catania ft
GEOHASH g Palermo none
GEOPOS g Catania""",
    "keys": """RPUSH l 3 1 2
SET w_1 9
SET w_2 8
SET w_3 7
SORT l BY w_* GET # GET w_* LIMIT 0 2 DESC STORE out
COPY l m DB 3 REPLACE
MOVE out 3
EXPIRE l 100 NX
PEXPIREAT l 1
RENAME m n
RENAMENX w_1 w_2
OBJECT FREQ l
UNLINK w_1 w_2 none
TOUCH w_3
SCAN 0 TYPE string COUNT 5
SWAPDB 0 3
PERSIST l""",
    "waits": """BLPOP a b 0
BLMOVE b c LEFT RIGHT 0
BZPOPMIN z 0
XREAD BLOCK 0 STREAMS s $
BLMPOP 0 1 c RIGHT COUNT 2
RPUSH b 1 2 3
ZADD z 1 m
XADD s * a 1
MULTI
RPUSH a x y
LPOP a
EXEC
BRPOP a 0
DEL a""",
    "transactions": """WATCH a
SET a 1
MULTI
SADD s 1 2 3
SPOP s
EXEC
MULTI
SADD s 1 2 3
SPOP s 9
INCR s
RPUSH l 1
EXEC
MULTI
NONE
DISCARD""",
}


def calls():
    for name, lines in CALLS.items():
        write("calls", name, lines)
        write("calls", name + "_usual", "#\n" + lines)
    for name in ("newer_operators", "sets", "streams", "stream_releases", "waits"):
        write("calls", name + "_7_4", CALLS[name] + "\n#7.4\n")


def primary_words():
    read = ("".join(f"XADD s {number} f v\n" for number in range(1, 9)) + "XGROUP CREATE s g 0\nXGROUP CREATE s h 3\n" +
            "XCLAIM s g c 0 1 2 4 5 TIME 5 RETRYCOUNT 1 FORCE JUSTID LASTID 5\nXCLAIM s h d 0 2 FORCE\n")
    for name, lines in {
        "set": "SET a 1 IFEQ 0\nSET a 2 IFDNE 7324dc1e7e9474f0 XX KEEPTTL\nDELEX a\nSET b 1\nDELIFEQ b 1\n",
        "msetex": "MSETEX 2 a 1 b 2 NX PXAT 9000000000000\nMSETEX 1 a 1 EX 10 PXAT 1\nMSETEX 1 b 3 KEEPTTL\n",
        "producers": "XADD s IDMP p 1 1-0 f v\nXADD s IDMP p 1 * f v\nXADD s IDMPAUTO p DELREF MAXLEN = 1 2-0 f v\n"
                     "XCFGSET s IDMP-DURATION 10 IDMP-MAXSIZE 5\nXIDMPRECORD s p 1 2-0\n",
        "xdelex": read + "XDELEX s IDS 1 1\nXDELEX s DELREF IDS 2 1 2\nXDELEX s IDS 3 3 4 9 ACKED\n",
        "xackdel": read + "XACKDEL s g ACKED IDS 3 1 2 5\nXACKDEL s h DELREF IDS 1 2\nXACKDEL s g IDS 1 4\n",
        "xnack": read + 'XNACK s g SILENT IDS 2 1 9\nXNACK s h FATAL IDS 1 7 FORCE\nXNACK s g FAIL IDS 1 2 RETRYCOUNT 7\n'
                        'XCLAIM s h c 0 7\nXGROUP DELCONSUMER s g ""\n',
        "trims": read + "XTRIM s ACKED MAXLEN = 2\nXADD s ACKED MINID = 5 LIMIT 10 9 f v\nXTRIM s MINID = 6 DELREF\n",
        "bitop": "MSET a abcdefghijk b 12 c xyz\nBITOP DIFF d a b c\nBITOP DIFF1 d b a\nBITOP ANDOR d d a none\nBITOP ONE a a b c\n",
        "count": "ZADD y 5 a\nSADD z a b\nZUNIONSTORE d 2 z y WEIGHTS 2 inf AGGREGATE COUNT\nZINTERSTORE d 2 d y AGGREGATE COUNT\n",
        "polygon": "GEOADD g 1 1 a 2 2 b 179 85 c\nGEOSEARCHSTORE d g BYPOLYGON 3 0 0 0 5 5 0 STOREDIST\n"
                   "GEOSEARCHSTORE d g BYPOLYGON 4 -180 85 -60 85 60 85 180 80 DESC COUNT 1\n",
        "fields": "HSETEX h KEEPTTL FIELDS 1 f 1.5\nHSETEX h FIELDS 2 g 1 i 2 PXAT 9000000000000\n"
                  "HPEXPIREAT h 9000000000001 GT FIELDS 1 g\nHPERSIST h FIELDS 1 i\nHDEL h f\n",
        "transaction": read + "MULTI\nXNACK s g FAIL IDS 1 1\nSET a 1 IFSOON 1\nXDELEX s IDS 1 1\nEXEC\n",
    }.items():
        write("primary_words", name, lines)


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


PING, PONG, MEET, FAIL, PUBLISH, AUTH_REQUEST, AUTH_ACK, UPDATE, MFSTART, MODULE, SPUBLISH = range(11)
PRIMARY, REPLICA_FLAG, PFAIL, FAILED, NOADDR = 1, 2, 4, 8, 64
VALKEY_FLAG = 1 << 11


def slots(*ranges):
    bitmap = bytearray(2048)
    for first, last in ranges:
        for slot in range(first, last + 1):
            bitmap[slot // 8] |= 1 << slot % 8
    return bytes(bitmap)


def packet(kind=PING, sender=KNOWN, body=b"", count=0, extensions=0, epoch=4, config_epoch=2, offset=0, owned=None,
           replica_of="", ip="", port=7, bus_port=9, flags=PRIMARY, state=0, message_flags=4, mark=False,
           version=1, length=None, signature=b"RCmb"):
    owned = slots((8001, 16383)) if owned is None else owned
    total = 2256 + len(body) if length is None else length
    data = bytearray(struct.pack(">4sIHHHHQQQ40s2048s40s46sH30sHHHB3s", signature, total, version, port, kind, count, epoch,
                                 config_epoch, offset, sender.encode(), owned, replica_of.encode(), ip.encode(), extensions,
                                 b"", 0, bus_port, flags, state, bytes([message_flags, 0, 0])) + body)
    if mark:
        data[2216:2220] = b"SkCR"
        data[2220:2224] = struct.pack(">I", crc32c(data))
    return bytes(data)


def gossip(node, ip="127.0.0.1", port=7, bus_port=9, flags=PRIMARY, ping=0, pong=1700000000):
    return struct.pack(">40sII46sHHHHH", node.encode(), ping, pong, ip.encode(), port, bus_port, flags, 0, 0)


def extension(kind, value):
    value += b"\0" * (-len(value) % 8)
    return struct.pack(">IHH", 8 + len(value), kind, 0) + value


def recorded_packets():
    for line in RECORDED_PACKETS.read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        name, *parts = line.split()
        data = b""
        for part in parts:
            digits, _, times = part.partition("*")
            data += bytes.fromhex(digits) * int(times or 1)
        yield name, data


def bus():
    put = lambda name, data: write("bus", name, data)
    for name, data in recorded_packets():
        put("redis_" + name, data)
    stranger = gossip("e" * 40)
    hostname = extension(0, b"host-b\0")
    forgotten = extension(2, REPLICA.encode() + struct.pack(">Q", 60))
    put("ping", packet())
    put("ping_marked", packet(mark=True))
    put("ping_gossip", packet(body=stranger + gossip(REPLICA, flags=REPLICA_FLAG | PFAIL), count=2, mark=True))
    put("ping_gossip_no_role", packet(body=gossip("e" * 40, flags=0) + gossip("f" * 40, flags=3), count=2))
    put("ping_gossip_bad_ip", packet(body=gossip("e" * 40, ip="1.2.3.4 x"), count=1))
    put("ping_gossip_ipv6", packet(body=gossip("e" * 40, ip="::1") + gossip("f" * 40, ip="1.2.3.4", bus_port=0), count=2))
    put("ping_gossip_own", packet(body=gossip(OWN, flags=PRIMARY | FAILED) + gossip(KNOWN, ip="127.0.0.9"), count=2))
    put("ping_gossip_none", packet(body=gossip("0" * 40), count=1))
    put("ping_count_too_great", packet(body=stranger, count=2))
    put("ping_count_too_small", packet(body=stranger * 2, count=1))
    put("ping_hostname", packet(body=hostname, extensions=1, mark=True))
    put("ping_hostname_empty", packet(body=extension(0, b"\0"), extensions=1))
    put("ping_hostname_bad", packet(body=extension(0, b"a b,c=d\n\0"), extensions=1))
    put("ping_hostname_open", packet(body=extension(0, b"x" * 16), extensions=1))
    put("ping_hostname_twice", packet(body=hostname + extension(0, b"other\0"), extensions=2))
    put("ping_forgotten", packet(body=stranger + hostname + forgotten, count=1, extensions=2, mark=True))
    put("ping_forgotten_own", packet(body=extension(2, OWN.encode() + b"\xff" * 8), extensions=1, mark=True))
    put("ping_forgotten_short", packet(body=extension(2, b"x" * 16), extensions=1))
    leaving = KNOWN.encode() + struct.pack(">B3xI3H2x", 0, 3, 1, 2, 16383)
    arriving = KNOWN.encode() + struct.pack(">B3xIH6x", 1, 1, 9)
    put("ping_open_slots", packet(body=extension(0x5301, leaving) + extension(0x5301, arriving), extensions=2, mark=True))
    put("ping_open_slots_none", packet(body=extension(0x5301, KNOWN.encode() + bytes(8)), extensions=1, mark=True))
    put("ping_open_slots_short", packet(body=extension(0x5301, arriving[:40]), extensions=1))
    put("ping_open_slots_beyond", packet(body=extension(0x5301, KNOWN.encode() + struct.pack(">B3xIH6x", 1, 1, 16384)), extensions=1))
    put("ping_open_slots_too_many", packet(body=extension(0x5301, KNOWN.encode() + struct.pack(">B3xI", 0, 0xffffffff)), extensions=1))
    put("ping_extension_unknown", packet(body=extension(7, b"later") + hostname, extensions=2))
    put("ping_extension_length_zero", packet(body=struct.pack(">IHH", 0, 0, 0), extensions=1))
    put("ping_extension_length_huge", packet(body=struct.pack(">IHH", 0xfffffff8, 0, 0), extensions=1))
    put("ping_extensions_too_many", packet(body=hostname, extensions=65535))
    put("ping_moved", packet(ip="127.0.0.9", port=1007, bus_port=1009))
    put("ping_became_replica", packet(flags=REPLICA_FLAG, replica_of=OWN, owned=slots((0, 8000))))
    put("ping_replica_of_itself", packet(flags=REPLICA_FLAG, replica_of=KNOWN))
    put("ping_replica_of_unknown", packet(sender=REPLICA, flags=REPLICA_FLAG, replica_of=UNKNOWN))
    put("ping_claims_all", packet(owned=b"\xff" * 2048, config_epoch=99, epoch=99, mark=True))
    put("ping_claims_none", packet(owned=slots()))
    put("ping_same_epoch", packet(config_epoch=1, owned=slots((0, 100), (16383, 16383))))
    put("ping_epoch_absurd", packet(epoch=1 << 57))
    put("ping_epoch_far", packet(epoch=1 << 40, config_epoch=1 << 40))
    put("ping_epoch_max", packet(epoch=(1 << 64) - 1))
    put("ping_offset_negative", packet(offset=1 << 63))
    put("ping_both_roles", packet(flags=3))
    put("ping_no_role", packet(flags=0))
    put("ping_all_flags", packet(flags=0xfffd))
    put("ping_no_bus_port", packet(bus_port=0))
    put("ping_sender_upper_case", packet(sender="B" * 40))
    put("ping_sender_none", packet(sender="0" * 40))
    put("ping_sender_itself", packet(sender=OWN))
    put("ping_stranger", packet(sender=UNKNOWN, body=stranger, count=1, epoch=1000, config_epoch=1000, owned=b"\xff" * 2048))
    put("ping_ip_not_ended", packet(ip="1" * 46))
    put("ping_ip_none", packet(ip="999.1.2.3"))
    put("ping_state", packet(state=7))
    put("ping_no_extensions_flag", packet(message_flags=0))
    put("pong", packet(kind=PONG, body=stranger, count=1))
    put("pong_stranger", packet(kind=PONG, sender=UNKNOWN))
    put("meet", packet(kind=MEET, sender=UNKNOWN))
    put("meet_known", packet(kind=MEET))
    put("meet_ip", packet(kind=MEET, sender=UNKNOWN, ip="127.1.2.3", body=stranger, count=1, mark=True))
    put("fail", packet(kind=FAIL, body=REPLICA.encode()))
    put("fail_own", packet(kind=FAIL, body=OWN.encode(), mark=True))
    put("fail_sender", packet(kind=FAIL, body=KNOWN.encode()))
    put("fail_unknown", packet(kind=FAIL, body=UNKNOWN.encode()))
    put("fail_short", packet(kind=FAIL, body=b"c" * 39))
    put("fail_no_id", packet(kind=FAIL, body=b"\n" * 40))
    put("update", packet(kind=UPDATE, body=struct.pack(">Q", 9) + KNOWN.encode() + b"\xff" * 2048, mark=True))
    put("update_replica", packet(kind=UPDATE, body=struct.pack(">Q", 9) + REPLICA.encode() + slots((0, 9000))))
    put("update_own", packet(kind=UPDATE, body=struct.pack(">Q", 9) + OWN.encode() + slots()))
    put("update_epoch_max", packet(kind=UPDATE, body=b"\xff" * 8 + KNOWN.encode() + slots()))
    put("update_short", packet(kind=UPDATE, body=struct.pack(">Q", 9) + KNOWN.encode()))
    put("vote_request", packet(kind=AUTH_REQUEST, sender=REPLICA, flags=REPLICA_FLAG, replica_of=KNOWN, epoch=5, config_epoch=2))
    put("vote_request_forced", packet(kind=AUTH_REQUEST, sender=REPLICA, flags=REPLICA_FLAG, replica_of=KNOWN, epoch=5,
                                      message_flags=6, mark=True))
    put("vote_request_stranger", packet(kind=AUTH_REQUEST, sender=UNKNOWN, flags=REPLICA_FLAG, replica_of=KNOWN, epoch=99))
    put("vote", packet(kind=AUTH_ACK, epoch=5))
    put("vote_with_body", packet(kind=AUTH_ACK, body=b"x"))
    put("manual_failover", packet(kind=MFSTART, sender=REPLICA, flags=REPLICA_FLAG, replica_of=OWN))
    put("publish", packet(kind=PUBLISH, body=struct.pack(">II", 7, 5) + b"channelhello", mark=True))
    put("publish_shard", packet(kind=SPUBLISH, body=struct.pack(">II", 1, 0) + b"c"))
    put("publish_lengths_wrap", packet(kind=PUBLISH, body=struct.pack(">II", 0xffffffff, 0x0000000d) + b"channelhello"))
    put("module", packet(kind=MODULE, body=struct.pack(">QIB", 1, 3, 0) + b"abc"))
    put("module_length", packet(kind=MODULE, body=struct.pack(">QIB", 1, 0xffffffff, 0)))
    put("type_unknown", packet(kind=11))
    put("version", packet(version=2))
    put("signature", packet(signature=b"RCmc"))
    put("length_zero", packet(length=0))
    put("length_huge", packet(length=0xffffffff))
    put("length_less_than_header", packet(length=2255))
    put("checksum_wrong", packet(mark=True)[:-1] + b"\x01")
    put("cut_head", packet()[:15])
    put("cut_slots", packet()[:1000])
    put("empty", b"")


def sync_record(shard: int, number: int, *members: str) -> str:
    """Returns a shard record of synchronous replication whose acceptors are the two primaries."""
    return f"{shard},2,1,7,{number},9,1,{len(members)}," + "".join(f"{each},7," for each in members) + f"2,{OWN},{KNOWN},"


def bus_extensions() -> None:
    """Writes heartbeats with the extensions that src/cluster/README.md lists under "Bus extensions"."""
    identity = {1: b"node-b\0", 3: KNOWN.encode(), 4: b"127.0.0.9\0", 5: b"::1\0", 6: b"\0\7", 7: b"\0\11", 8: b"zone-a\0"}
    status = "7,1,0,5,2,1,7,0,6,2,1,7,0,"
    records = f"1,{sync_record(5, 0, KNOWN, REPLICA)}1,{sync_record(6, 0, OWN)}"
    job = "e" * 40
    for name, values in {
        "identity": identity,
        "role_check": {0x5302: struct.pack(">QQ", 1, 2), 0x5303: struct.pack(">QB", 1, 3),
                       0x5306: struct.pack(">B3xI", 1, 1) + OWN.encode()},
        "lost_data": {0x5304: struct.pack(">B7xQ", 1, 10), 0x5305: job.encode() + struct.pack(">QQ", 100, 5000)},
        "settings": {0x530c: struct.pack("<QQ??12Q", 1, 1, True, True, *[0] * 12), 0x5313: bytes(range(72))},
        "placement": {0x5308: b"\2\6zone-a"},
        "sync_prepare": {0x5309: f"{status}1,64,1,0,1,1,0,1,{job},32,{records}1,1,7,0,1,0,".encode()},
        "sync_accept": {0x5309: f"{status}0,{records}1,0,7,1,{sync_record(5, 1, KNOWN)}0,1,1,7,1,7,1,{sync_record(6, 1, OWN)}".encode()},
        "migration": {0x530a: f"1;{job};{UNKNOWN};{OWN};granted;5;{job};taken;5;".encode()},
    }.items():
        body = b"".join(extension(*each) for each in values.items())
        write("bus", "ping_" + name, packet(body=body, extensions=len(values), mark=True))
    body = b"".join(extension(*each) for each in identity.items())
    write("bus", "ping_identity_valkey", packet(body=body, extensions=len(identity), flags=PRIMARY | VALKEY_FLAG))


# --- nodes.conf.

def nodes_conf():
    put = lambda name, *lines: write("nodes_conf", name, "".join(line + "\n" for line in lines))
    own = f"{OWN} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected"
    other = f"{KNOWN} 127.0.0.1:7001@17001 master - 0 0 2 connected"
    replica = f"{REPLICA} 127.0.0.1:7002@17002 slave {KNOWN} 0 1700000000000 2 connected"
    variables = "vars currentEpoch 4 lastVoteEpoch 3"
    put("cluster", own + f" 0-5000 5002 [77->-{KNOWN}]", other + " 5001 5003-16383", replica, variables)
    put("alone", own, "vars currentEpoch 0 lastVoteEpoch 0")
    put("no_vars", own)
    put("vars_first", variables, own)
    put("vars_twice", own, variables, variables)
    put("vars_unknown", own, "vars currentEpoch 4 later 7 lastVoteEpoch 3")
    put("vars_half", own, "vars currentEpoch")
    put("vars_vote_ahead", own, "vars currentEpoch 1 lastVoteEpoch 2")
    put("epoch_overflow", own, "vars currentEpoch 18446744073709551616 lastVoteEpoch 0")
    put("hostname", own.replace("17000", "17000,host-a.example.com"), other.replace("17001", "17001,host-b"))
    put("hostname_bad", own, other.replace("17001", "17001,a_b"))
    put("later_version", own.replace("17000", "17000,,tls-port=0,shard-id=" + "7" * 40), other, variables + " x 1")
    put("pairs_bad", own.replace("17000", "17000,,=x,"))
    put("before_4", own.replace("@17000", ""), other.replace("@17001", ""))
    put("ipv6", own.replace("127.0.0.1", "::1"), other.replace("127.0.0.1", "2001:db8::7"))
    put("ip_missing", own.replace("127.0.0.1", ""), other.replace("127.0.0.1:7001@17001 master", ":0@0 master,noaddr"))
    put("ip_bad", own.replace("127.0.0.1", "300.0.0.1"))
    write("nodes_conf", "ip_zero_byte", (own + "\n").encode().replace(b"127.0.0.1", b"127.0.0.1\0x"))
    put("port_bad", own.replace("7000@", "70000@"))
    put("flags", own, other.replace("master", "master,fail?,nofailover"), replica.replace("slave", "slave,fail,noaddr"))
    put("flags_none", own, other.replace("master", "noflags"))
    put("flags_both", own.replace("master", "master,slave"))
    put("flags_unknown", own.replace("master", "primary"))
    put("flags_handshake", own, other.replace("master", "handshake"))
    put("self_is_replica", own.replace("myself,master -", f"myself,slave {KNOWN}"), other + " 0-16383", variables)
    put("self_replica_failed", own.replace("myself,master -", f"myself,slave,fail {KNOWN}"), other)
    put("self_twice", own, own.replace("aaaa", "eeee"))
    put("self_missing", other)
    put("self_last", other + " 0-16383", replica, own)
    put("id_short", own[1:])
    put("id_upper_case", own.replace("aaaa", "AAAA"))
    put("id_twice", own, other, other)
    put("id_none", own, other.replace(KNOWN, "0" * 40))
    put("primary_unknown", own, replica)
    put("primary_of_a_primary", own, other.replace(" - ", f" {OWN} "))
    put("primary_itself", own, replica.replace(KNOWN, REPLICA))
    put("replica_of_replica", own, other, replica, replica.replace(KNOWN, "X").replace(REPLICA, "e" * 40).replace("X", REPLICA))
    put("replicas_in_a_circle", own, replica, other.replace("master -", f"slave {REPLICA}"))
    put("replicas_in_a_circle_of_epochs", own, replica, other.replace("master -", f"slave {REPLICA}").replace(" 2 ", " 2147483647 "))
    put("slots_of_replica", own, other, replica + " 5")
    put("slots_twice", own + " 0-10 5")
    put("slots_two_owners", own + " 0-10", other + " 10-20")
    put("slots_backwards", own + " 10-0")
    put("slots_beyond", own + " 0-16384")
    put("slots_single", own + " " + " ".join(str(slot) for slot in range(0, 60, 2)))
    put("open_unknown", own + f" 5 [5->-{UNKNOWN}]")
    put("open_both", own + f" 5 [5->-{KNOWN}] [6-<-{KNOWN}]", other + " 6")
    put("open_twice", own + f" 5 [5->-{KNOWN}] [5->-{REPLICA}]", other, replica)
    put("open_itself", own + f" 5 [5->-{OWN}] [6-<-{OWN}]")
    put("open_cut", own + f" 5 [5->-{KNOWN}", other)
    put("open_of_another", own, other + f" 6 [6->-{OWN}]")
    put("too_few_fields", OWN + " 127.0.0.1:7000@17000 myself,master - 0 0 1")
    put("link_word", own.replace("connected", "perhaps"))
    put("blank_lines", "", own, "   ", variables, "")
    a, b = "a" * 40, "b" * 40
    plan = f"1,1,{a},10.0.0.1:7000,0,{b},[fd00::1]:60000@7,0"
    put("forming", f"{a} :0@0 myself,master - 0 0 0 connected",
        f"vars currentEpoch 0 lastVoteEpoch 0 formStage joining formPromised 3,{a} formAccepted 2,{b} formPlan {plan} "
        f"asker {a} ballot 3,{a} plan {plan} news 1 members 2 cluster {b} seeds 2")
    nodes = own + " 0-8000", other + " 8001-16383", replica
    put("handover", *nodes, f"{variables} sureEpoch 1 handedOverTo {KNOWN} shardId {UNKNOWN}")
    put("votes_and_ids", *nodes, f"{variables} lastVote {KNOWN},{REPLICA},1 servedId {UNKNOWN},100")
    put("sync_records", *nodes, f"{variables} syncRecords 2,{sync_record(6, 0, OWN)}0,0,0,0,0,{sync_record(5, 0, KNOWN, REPLICA)}"
        f"1,7,1,7,1,{sync_record(5, 1, REPLICA)}3,{OWN},6,{KNOWN},5,{REPLICA},5,1,{UNKNOWN},0,")
    for phase, moving in ("granted", "0-9"), ("taken", "9000-9009"):
        put("migration_" + phase, *nodes,
            f"{variables} slotMigration {UNKNOWN};{'e' * 40};{phase};{moving};{'f' * 40};{KNOWN},{REPLICA};16000; slotMigrationUnclaimed 1")
    write("nodes_conf", "not_ended", own)
    write("nodes_conf", "empty", "")
    write("nodes_conf", "carriage_returns", own + "\r\n")
    write("nodes_conf", "zero_bytes", b"\0" * 300)


# --- Configurations.

def config():
    put = lambda name, *lines: write("config", name, "".join(line + "\n" for line in lines))
    for path in sorted(CONFIGURATIONS.glob("*.conf")):
        write("config", path.name, path.read_bytes())
    put("numbers", "port 7000", "hz 10", "databases 16", "maxmemory 100mb", "tcp-backlog 0x10", "timeout -1")
    put("memory_units", "maxmemory 1gb", "repl-backlog-size 10k", "client-query-buffer-limit 1m", "proto-max-bulk-len 1GB")
    put("memory_overflow", "maxmemory 99999999999gb")
    put("edges", "port 65535", "slowlog-log-slower-than -1", "maxclients 4294967295", "cluster-node-timeout 9223372036854775807")
    put("bools", "appendonly no", "rdbcompression YES", "lazyfree-lazy-expire perhaps")
    put("enums", "loglevel notice", "maxmemory-policy allkeys-lru", "appendfsync everysec", "supervised auto")
    put("save_points", "save 3600 1 300 100", "save 60 10000")
    put("save_none", 'save ""', "save 1 1", 'save ""')
    put("save_odd", "save 3600")
    put("quoted", 'requirepass "a b\\x00\\xff\\n"', "masterauth 'it\\'s'", 'logfile ""')
    put("unbalanced", 'requirepass "half')
    put("comments", "# a comment", "  # another", "port 7000 # behind a value", 'requirepass "x # y" # z', "hz 10#11")
    put("unknown", "prot 7000")
    put("aliases", "slaveof 127.0.0.1 6380", "slave-priority 5", "min-slaves-to-write 1")
    put("client_limits", "client-output-buffer-limit normal 0 0 0", "client-output-buffer-limit replica 256mb 64mb 60",
        "client-output-buffer-limit pubsub 32mb 8mb 60 normal 1 1 1")
    put("bind", "bind 127.0.0.1 -::1", "bind *", 'bind ""')
    put("percentiles", "latency-tracking-info-percentiles 50 99 99.9", 'latency-tracking-info-percentiles ""')
    put("notify", "notify-keyspace-events KEA", 'notify-keyspace-events ""')
    put("oom", "oom-score-adj relative", "oom-score-adj-values 0 200 800", "oom-score-adj-values 9999 0 0")
    put("include_itself", "include fuzz.conf")
    put("include_pattern", "include /etc/*.conf", "port 1")
    put("include_missing", "include nosuch.conf")
    put("renamed", "rename-command CONFIG hidden", 'rename-command KEYS ""', "rename-command KEYS")
    put("user", "user default on nopass ~* &* +@all sanitize-payload", "user other on >x")
    put("modules", "loadmodule /x.so a b", "sentinel monitor a 127.0.0.1 6379 2")
    put("cluster", "cluster-enabled yes", "cluster-config-file nodes.conf", "cluster-node-timeout 5000",
        "cluster-announce-hostname host-a", "cluster-preferred-endpoint-type hostname", "replicaof 127.0.0.1 1")
    put("newer_directives", "redis-compat-version 7.4", "log-format json", "shutdown-on-sigterm nosave safe failover",
        "cluster-slot-stats-enabled cpu net", "cluster-announce-client-ipv6 ::1", "cluster-announce-human-nodename node-a",
        "availability-zone zone-a", "server-cpulist 0-7:2", "commandlog-execution-slower-than 5", "tls-auth-clients-user CN")
    put("tls", "tls-port 6380", "tls-cert-file x")
    put("title", 'proc-title-template "{title} {listen-addr} {server-mode}"', "proc-title-template {nope}")
    put("dir", "dir /tmp", "dbfilename dump.rdb", "dbfilename a/b", "unixsocketperm 777", "unixsocketperm 8")
    put("generated", "port 7000", "# Generated by CONFIG REWRITE", "hz 20", "save 60 1")
    put("repeated", "port 1", "port 2", "hz 11", "hz 12", "port 3")
    write("config", "carriage_returns", "port 7000\r\nhz 10\r\n")
    write("config", "zero_bytes", b"port 70\0\nrequirepass a\0b\n")
    write("config", "not_ended", "port 7000")
    write("config", "empty", "")


# --- Texts: a pattern or number, and behind a line's end what it is compared with.

def text():
    put = lambda name, first, second="": write("text", name, first + "\n" + second)
    put("literal", "hello", "hello")
    put("star", "h*o", "hello")
    put("stars", "a*" * 40 + "b", "a" * 80)
    put("question", "h?ll?", "hello")
    put("set", "h[ae]llo", "hallo")
    put("set_negated", "h[^e-g]llo", "hallo")
    put("set_backwards", "h[g-a]llo", "hbllo")
    put("set_open", "h[abc", "ha")
    put("set_escaped", "[\\]\\-a]*", "]-a")
    put("set_ends_in_range", "[a-", "a-")
    put("escape_last", "a\\", "a\\")
    put("escapes", "\\*\\?\\[", "*?[")
    put("words", "a 'b c' \"d\\x41\\n\" e")
    put("words_open", 'a "b')
    put("words_glued", '"a"b')
    put("words_bad_hex", '"\\x4" "\\xzz" \'\\x41\'')
    write("text", "words_binary", bytes(range(256)))
    for name, number in {"zero": "0", "minus_zero": "-0", "leading_zero": "01", "plus": "+1", "max": "9223372036854775807",
                         "over": "9223372036854775808", "min": "-9223372036854775808", "under": "-9223372036854775809",
                         "unsigned_max": "18446744073709551615", "float": "3.0e3", "float_tiny": "1e-5000", "infinity": "-inf",
                         "not_a_number": "nan", "hexadecimal": "0x1p-3", "float_huge": "1e4932", "blank": " 1"}.items():
        put("number_" + name, number)
    put("words_near", "maxmemory-polcy", "maxmemory-policy")


# --- RDB files, and single values as DUMP gives them.

def crc64(data):
    crc = 0
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ 0x95AC9329AC4BC9B5 if crc & 1 else crc >> 1
    return crc


def with_sum(data):
    return data + struct.pack("<Q", crc64(data))


def rdb_string(text):
    text = text if isinstance(text, bytes) else text.encode()
    assert len(text) < 16384
    return (bytes([len(text)]) if len(text) < 64 else struct.pack(">H", 0x4000 | len(text))) + text


def rdb_key(key, value):
    return b"\0" + rdb_string(key) + (value if isinstance(value, bytes) else rdb_string(value))


LZF_OF_TEN_Z = b"\xc3\x05\x0a\x00z\xe0\x00\x00"


def rdb():
    def put(name, *records, header=b"REDIS0010", end=b"\xff"):
        write("rdb", name, with_sum(header + b"".join(records) + end))

    aux = lambda name, value: b"\xfa" + rdb_string(name) + rdb_string(value)
    put("empty")
    put("one_key", rdb_key("key", "value"))
    put("many_keys", b"\xfe\0\xfb\x40\x64\0", *[rdb_key(f"key:{i}", f"value {i * i}") for i in range(100)])
    put("integers", *[rdb_key(f"i{i}", coded) for i, coded in enumerate(
        [b"\xc0\x05", b"\xc0\xff", b"\xc1\x00\x80", b"\xc2\xff\xff\xff\x7f", rdb_string("9223372036854775807")])])
    put("integer_key", b"\0\xc0\x7b" + rdb_string("v"))
    put("packed", rdb_key("packed", LZF_OF_TEN_Z), b"\0" + LZF_OF_TEN_Z + rdb_string("packed key"))
    put("packed_beyond", rdb_key("k", b"\xc3\x05\x0a\x00z\xe0\x00\x05"))
    put("packed_bomb", rdb_key("k", b"\xc3\x02\x80\x10\0\0\0zz"))
    put("length_forms", rdb_key("a", b"\x40\x01x"), rdb_key("b", b"\x80\0\0\0\x01x"),
        rdb_key("c", b"\x81\0\0\0\0\0\0\0\x01x"))
    put("length_endless", rdb_key("k", b"\x81\x7f\xff\xff\xff\xff\xff\xff\xff"))
    put("expiry", b"\xfc" + struct.pack("<q", 4102444800000) + rdb_key("ms", "v"),
        b"\xfd" + struct.pack("<i", 2000000000) + rdb_key("s", "v"), b"\xfc" + struct.pack("<q", 5) + rdb_key("gone", "v"),
        b"\xfc" + struct.pack("<q", -1) + rdb_key("minus_one", "v"), b"\xfc" + struct.pack("<q", -2**63) + rdb_key("least", "v"))
    put("use", b"\xf8\x80\0\1\0\0" + rdb_key("idle", "v"), b"\xf9\xff" + rdb_key("frequency", "v"))
    put("databases", rdb_key("a", "0"), b"\xfe\x03\xfb\x01\0", rdb_key("a", "3"), b"\xfe\x01", rdb_key("a", "1"))
    put("database_too_high", b"\xfe\x40\xff", rdb_key("a", "0"))
    put("announced_endless", b"\xfb\x81" + b"\x7f" * 8 + b"\x05", rdb_key("k", "v"))
    put("aux", aux("redis-ver", "7.0.15"), aux("repl-id", "a" * 40), aux("repl-offset", "123"), aux("repl-stream-db", "2"),
        aux("ctime", "1700000000"), aux("used-mem", "1"), aux("aof-base", "1"), aux("", ""), rdb_key("k", "v"))
    put("functions", b"\xf5" + rdb_string("#!lua name=a\nredis.register_function('f', function() end)"),
        b"\xf5" + rdb_string("#!lua name=b\n"))
    put("function_pre_release", b"\xf6" + rdb_string("a") + rdb_string("LUA") + b"\0" + rdb_string("code"))
    put("module_aux", b"\xf7\x81" + b"\x12" * 8 + b"\x02\x02\x00")
    put("slot_info", b"\xf4\x7f\xff\x01\0", rdb_key("k", "v"))
    put("key_twice", rdb_key("a", "1"), rdb_key("b", "2"), rdb_key("a", "3"))
    put("list", rdb_key("a", "1"), b"\x12" + rdb_string("list") + b"\x01\x02" + rdb_string("x"))
    put("collections", *[bytes.fromhex(body)[:1] + rdb_string(name) + bytes.fromhex(body)[1:]
                         for name, body in COLLECTIONS.items()])
    put("unknown_type", b"\x16" + rdb_string("hash") + b"\x01")
    put("bytes_behind", rdb_key("a", "1"), end=b"\xff" + b"\0" * 9)
    put("version_1", rdb_key("a", "1"), header=b"REDIS0001")
    write("rdb", "version_4", b"REDIS0004" + rdb_key("a", "1") + b"\xff")
    put("version_11", rdb_key("a", "1"), header=b"REDIS0011")
    put("version_12", rdb_key("a", "1"), header=b"REDIS0012")
    put("version_valkey", rdb_key("a", "1"), header=b"VALKEY080")
    write("rdb", "no_sum", b"REDIS0010" + rdb_key("a", "1") + b"\xff" + bytes(8))
    write("rdb", "wrong_sum", b"REDIS0010" + rdb_key("a", "1") + b"\xff" + b"12345678")
    write("rdb", "cut", b"REDIS0010" + rdb_key("key", "a value that is cut")[:-3])


# Collections as redis-server 7.0.15 dumps them: type and value, without version and sum.
COLLECTIONS = {
    "hash_packed": "10151500000004008166020101816702847465787405ff",
    "hash_table": "0406026635c1f401026632c1c800026633c12c01026634c19001026631c064026630c000",
    "set_integers": "0b140400000003000000fbffffff0100000070110100",
    "set_table": "020501630161c0010162c002",
    "zset_packed": "111c1c0000000600816102010181620283312e350481630283696e6604ff",
    "zset_table": "0506026d35000000000000f43f026d34000000000000f03f026d33000000000000e83f026d32000000000000e03f"
                  "026d31000000000000d03f026d300000000000000000",
    "list_nodes": "12030210100000000300816102826262030301ff02c318405807580000000300846420000305e04678e03c0003480601ff0209"
                  "0900000001000701ff",
    # Older forms: texts side by side, scores as text, ziplists, a zipmap.
    "list_old": "01020161c005",
    "zset_old": "0304016103312e350162fe0163ff01640132",
    "list_ziplist": "0a10100000000d000000020000016103f3ff",
    "zset_ziplist": "0c10100000000d000000020000016103f3ff",
    "hash_ziplist": "0d10100000000d000000020000016103f3ff",
    "list_ziplists": "0e0110100000000d000000020000016103f3ff",
    "hash_zipmap": "0907010166010076ff",
    "set_listpack": "140c0c000000020081610201 01ff".replace(" ", ""),
}


def listpack(*elements):
    """Of small numbers and short texts, as a string."""
    body = b"".join(bytes([each, 1]) if isinstance(each, int) else bytes([0x80 | len(each)]) + each + bytes([1 + len(each)])
                    for each in elements)
    return rdb_string(struct.pack("<IH", 7 + len(body), len(elements)) + body + b"\xff")


def newer_versions():
    """Files and payloads of the real servers, and by hand what none of them writes."""
    for name in ("redis-8.6", "redis-8.8", "valkey-9.1"):
        write("rdb", name, (FAMILIES / name / "all.rdb").read_bytes())
        for key, payload in (line.split() for line in (FAMILIES / name / "payloads.txt").read_text().splitlines()):
            if key.startswith(("expiring", "stream", "idempotent")):
                write("restore", f"{name}_{key.replace(':', '_')}", bytes.fromhex(payload))
    write("rdb", "unsupported", (FAMILIES / "redis-8.8" / "unsupported.rdb").read_bytes())
    items = b"\1\5\2\7\3four\4eight...\5\4text\0"
    time = struct.pack("<q", 4102444800000)
    values = {
        "times": b"\x16\2\x32\1x\1v\0\1y\1w",
        "triples": b"\x17" + listpack(b"x", 1, 50, b"y", b"v", 0),
        "own_names_packed": b"\x1d\0" + listpack(b"x", 7) + listpack(0, b"v", 12),
        "own_names_single": b"\x1f\1\2\1x\1y\1v\xc0\5",
    }
    for name, body in (values | {"metadata": b"\xf3\2name" + items + b"next\0\0\1v"}).items():
        write("restore", name, with_sum(body + struct.pack("<H", 15)))
    for name, (header, records) in {
        "hashes_by_hand": (b"REDIS0015", b"".join(body[:1] + rdb_string(name) + body[1:] for name, body in values.items())),
        "shared_names": (b"REDIS0015", b"\xf2\0\1\1o\xf2\1\2\1x\1y\x1e\1a" + listpack(1, b"v", 2) + b"\x20\1b\0\1v"),
        "marked_keys": (b"REDIS0017", b"\xf3\1name" + items + rdb_key("a", "1") + b"\xf1" + rdb_key("b", "2")),
        "unsupported_by_hand": (b"REDIS0017", b"\x21\1a\x09\4bits\x22\1b" + time + listpack(b"x", 0) + b"\x23\1c" + time
                                + b"\1\1\1x\x24\1d\5\xf7\x81" + b"\x12" * 8 + items + rdb_key("e", "1")),
        "valkey_import": (b"VALKEY081", b"\xf3\3job\1\0\x50\0\x17\1p\1\1q\1\1f\1v" + rdb_key("a", "1") + rdb_key("b", "2")),
    }.items():
        write("rdb", name, with_sum(header + records + b"\xff"))


def scripts():
    for name, source in {
        "calls": "redis.setresp(3) return {redis.call('echo', 1.5), redis.pcall('x'), {map = {a = true}}, {double = 1}}",
        "patterns": "return {('a(b)c'):find('%b()'), ('k=v'):gsub('(%w+)=()', '%2%1'), ('x y'):match('%f[%w]%w-$')}",
        "tables": "local t = {3, 1, 2} table.sort(t) table.insert(t, 1, table.remove(t)) return table.concat(t, ',', 1, 3)",
        "loading": "return {loadstring('return ...', '=x')(1), load(('return [==[a]==]'):gmatch('.'))()}",
        "errors": "return {xpcall(function() error({err = 'E x'}) end, type), pcall(rawset, _G, 1, 2), unpack({1}, -1, 2)}",
        "coroutines": "local f = coroutine.wrap(function(a) while true do a = coroutine.yield(a .. a) end end) return f(f('x'))",
        "proxies": "local p = newproxy(true) getmetatable(p).__gc = error setfenv(0, {}) collectgarbage('stop') return getfenv(1)",
        "codecs": "return {cjson.encode({1, {a = 0.5}}), cmsgpack.pack({1, 'x'}), struct.pack('>!4bi3s', 1, -2, 'x'), bit.tohex(7, -3)}",
        "format": "return ('%5.2f %-4d %q %s %#x %c'):format(1.5, 7, 'a\\0\\n', ('x'):rep(120), 255, 65)",
        "replies": "return {{ok = 'a'}, {err = 'E b'}, {big_number = '1'}, {set = {a = 1}}, {verbatim_string = {format = 'txt', string = 's'}}}",
        "endless": "local t = {} t[1], t[2] = t, t while pcall(cmsgpack.pack, t) do end return t",
    }.items():
        write("script", name, source)
    write("script_codecs", "json", '{"a": [1, -2.5e3, true, null, "\\u00e9\\ud83d\\ude00\\n"], "b": {}}')
    write("script_codecs", "message_pack", b"\x82\xa1a\x94\x01\xd1\xff\x00\xcb" + struct.pack(">d", 0.1) + b"\xc0\xd9\x01b\xdc\0\1\xc3")
    write("script_codecs", "struct", b">!2Bc0i3sdx\n\x02ab\0\1\2\3text\0" + bytes(12))
    write("script_codecs", "pattern", "(%a+)[%s,]-()%1?\none, one two")
    write("script_codecs", "json_lax_numbers", "[+1, 01, 0x1F, -inf, NaN, 1e400, 123456789012345678]")
    write("script_codecs", "json_cut", '{"a": "\\ud83d\\u12')
    write("script_codecs", "json_deep", "[" * 1001 + "]" * 1001)
    write("script_codecs", "message_pack_widths", b"\x98\xcc\xff\xcd\1\0\xce\1\0\0\0\xcf" + b"\xff" * 8 + b"\xd0\x80\xd2\x80\0\0\0\xca\x7f\xc0\0\0\xe0")
    write("script_codecs", "message_pack_counts", b"\xdd\xff\xff\xff\xff\xdf\0\0\0\1\xdb\0\0\0\1a\xda\xff\xff")
    write("script_codecs", "message_pack_deep_keys", b"\x81" * 20 + b"\1" * 21)
    write("script_codecs", "struct_sizes", b"<i0I32!16c2147483647\n" + bytes(40))
    write("script_codecs", "pattern_sets", "%f[^%z]%b<>[]%]a-c]+$\n<a<b>>]abc")
    plain = "#!lua name=a\nredis.register_function('f', function() end)"
    named = "#!lua name=b\nredis.register_function{function_name='g', callback=function() end, flags={'no-writes'}}"
    for name, codes in {"none": [], "one": [plain], "two": [plain, named], "twice": [plain, plain],
                        "same_function": [plain, plain.replace("name=a", "name=c")], "no_head": [plain[2:]],
                        "other_engine": ["#!js name=a\n"], "fails_halfway": [named, plain + " x = 1"]}.items():
        write("libraries", name, with_sum(b"".join(b"\xf5" + rdb_string(code) for code in codes) + struct.pack("<H", 10)))
    for name, body in {"a_value": b"\0" + rdb_string(plain), "before_release": b"\xf6" + rdb_string("a"), "cut": b"\xf5\x40"}.items():
        write("libraries", name, with_sum(body + struct.pack("<H", 10)))


def restore():
    def put(name, body, version=10):
        write("restore", name, with_sum(body + struct.pack("<H", version)))

    for name, body in COLLECTIONS.items():
        put(name, bytes.fromhex(body))

    put("short", b"\0" + rdb_string("v"))
    put("empty", b"\0" + rdb_string(""))
    put("long", b"\0" + rdb_string("long " * 100))
    put("integer", b"\0\xc0\x05")
    put("integer_16", b"\0\xc1\x00\x80")
    put("integer_32", b"\0\xc2\xff\xff\xff\x7f")
    put("integer_as_text", b"\0" + rdb_string("9223372036854775807"))
    put("packed", b"\0" + LZF_OF_TEN_Z)
    put("packed_beyond", b"\0\xc3\x05\x0a\x00z\xe0\x00\x05")
    put("packed_bomb", b"\0\xc3\x02\x80\x10\0\0\0zz")
    put("length_32", b"\0\x80\0\0\0\x01x")
    put("length_endless", b"\0\x81" + b"\xff" * 8)
    put("nothing", b"")
    put("no_value", b"\0")
    put("more_behind", b"\0" + rdb_string("v") + b"x")
    put("list", b"\x12\x01\x02" + rdb_string("x"))
    put("stream", b"\x13\x01" + rdb_string("x"))
    put("no_type", b"\xfe\x01x")
    put("version_0", b"\0" + rdb_string("v"), 0)
    put("version_11", b"\0" + rdb_string("v"), 11)
    put("version_80", b"\0" + rdb_string("v"), 80)
    write("restore", "footer_cut", b"\0\1v\x0a")


# A replica's view of its primary: with a password set here, so that AUTH is answered first.

def psync():
    greeting = b"+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n"
    no_password = b"+PONG\r\n-ERR AUTH <password> called without any password configured\r\n+OK\r\n+OK\r\n-ERR Unrecognized\r\n"
    full = b"+FULLRESYNC " + b"b" * 40 + b" 1234\r\n"
    mark = b"0123456789abcdef0123456789abcdef01234567"
    data = with_sum(b"REDIS0010" + rdb_key("key", "value") + b"\xff")
    stream = request("SELECT", "0") + request("SET", "a", "1") + request("PING") + request("REPLCONF", "GETACK", "*")
    counted = b"$%d\r\n" % len(data) + data
    put = lambda name, data: write("psync", name, data)
    put("counted", greeting + full + counted + stream)
    put("marked", greeting + full + b"$EOF:" + mark + b"\r\n" + data + mark + stream)
    put("marked_half_before", greeting + full + b"$EOF:" + mark + b"\r\n" + data + mark[:39] + mark)
    put("keep_alives", b"\n".join([b"", greeting, b"", full, b"", b"", counted + stream]))
    put("continue", greeting + b"+CONTINUE\r\n" + stream)
    put("continue_renamed", no_password + b"+CONTINUE " + b"b" * 40 + b"\r\n" + stream)
    put("group", greeting + b"+CONTINUE\r\n" + request("MULTI") + request("SET", "a", "1") + request("EXEC"))
    put("stream_damaged", greeting + b"+CONTINUE\r\n" + request("SET", "a", "1") + b"*2\r\n$x\r\n")
    put("stream_inline", greeting + b"+CONTINUE\r\nSET a 1\r\n")
    put("stream_empty_lines", greeting + b"+CONTINUE\r\n\r\n\n*0\r\n" + stream)
    put("only_sync", greeting + b"-ERR unknown command 'PSYNC'\r\n" + counted + stream)
    put("later", greeting + b"-LOADING Redis is loading the dataset in memory\r\n")
    put("not_allowed", greeting + b"-NOPERM no\r\n")
    put("wrong_password", b"+PONG\r\n-WRONGPASS invalid username-password pair\r\n")
    put("protected", b"-DENIED Redis is running in protected mode\r\n")
    put("wrong_sum", greeting + full + b"$%d\r\n" % len(data) + data[:-1] + b"\0" + stream)
    put("bytes_behind", greeting + full + b"$%d\r\n" % (len(data) + 1) + data + b"x")
    put("cut", greeting + full + counted[:-12])
    put("length_endless", greeting + full + b"$99999999999999999999\r\n" + data)
    put("length_absurd", greeting + full + b"$9000000000000000000\r\n" + data)
    put("offset_endless", greeting + b"+FULLRESYNC " + b"b" * 40 + b" 99999999999999999999\r\n")
    put("offset_last", greeting + b"+FULLRESYNC " + b"b" * 40 + b" 9223372036854775807\r\n" + counted + stream)
    put("line_endless", greeting + b"+" * 5000)


# --- Append-only files, sealed and as redis writes them, and manifests.

def seal(block, offset):
    front = b"#SKEIN:%d %s %d " % (len(block), b"a" * 40, offset)
    return block + front + b"%016x\r\n" % crc64(block + front)


def append_only():
    put = lambda name, data: write("append_only", name, data)
    begin = b"#SKEIN:begin\r\n"
    stream = request("SELECT", "0") + request("SET", "a", "1")
    unit = request("MULTI") + request("INCR", "a") + request("EXEC")
    put("of_redis", b"#TS:1700000000\r\n" + stream + unit)
    put("sealed", begin + seal(stream, 100) + seal(unit, 200))
    put("sealed_then_of_redis", begin + seal(stream, 100) + unit + begin + seal(stream, 300))
    put("sealed_wrongly", begin + seal(stream, 100).replace(b"SET", b"DEL"))
    put("torn_line", begin + stream + b"#SKEIN:12 aa" + unit)
    put("unit_cut", stream + unit[:-7])
    put("unit_in_unit", request("MULTI") + unit)
    put("size_changed", begin + seal(stream.replace(b"$1", b"$99"), 100))
    put("inline", b"SET a 1\r\n")
    put("no_name", b"*0\r\n" + stream)
    put("line_endless", b"#" * 3000)
    lines = b"file a.aof.2.base.rdb seq 2 type b\nfile a.aof.1.incr.aof seq 1 type h\nfile a.aof.2.incr.aof seq 2 type i\n"
    put("manifest", lines)
    put("manifest_summed", b"#sum 3 %016x\n" % crc64(lines) + lines)
    put("manifest_cut", lines[:-4])
    put("manifest_quoted", b'file "a b\\x00.aof" seq 9223372036854775807 type i later yes\n')


def signed_link():
    put = lambda name, data: write("signed_link", name, b"s01d.." * 2 + data)
    put("untouched", b"s02s03r\0\2d..r\0\3d..")
    put("replayed", b"r\0\0d..")
    put("swapped", b"s02s03d..r\0\2d..")
    put("left_out", b"s02s03d..")
    put("mirrored", b"m01m01m01d..")
    put("unsigned", b"u02d..")
    put("longer", b"s02l\0\1d..")
    put("changed_and_back", b"s02\1\0\40\1\0\40d..s03\1\10\266d..")
    put("second_challenge", b"cxxs02d..")
    write("signed_link", "unsigned_first", b"u01d..s01d..")


def sentinel():
    put = lambda name, data: write("sentinel", name, data)
    watched = "monitor shop 10.0.0.1 6379 2\ndown-after-milliseconds shop 1000\n\n"
    primary = f"run_id:{OWN}\nrole:master\nslave0:ip=10.0.0.2,port=6379,state=online,offset=1,lag=0\n# Keyspace\ndb0:keys=1\n"
    replica = (f"run_id:{KNOWN}\nrole:slave\nmaster_host:10.0.0.1\nmaster_port:6379\nmaster_link_status:up\n"
               "slave_repl_offset:5\nslave_priority:100\n")
    hello = lambda epoch=0, at="10.0.0.1": f"10.0.1.1,26379,{REPLICA},{epoch},shop,{at},6379,{epoch}\n"
    put("watched", watched + "\n".join([primary, replica, hello()]))
    put("switched", watched + "\n".join([primary, hello(), hello(3, "10.0.0.2"), replica]))
    put("restarted_empty", watched + "\n".join([primary, primary.replace(OWN, UNKNOWN).replace("db0:keys=1\n", "")]))
    put("odd_words", watched + "\n".join([hello(1, "a#b\\"), primary.replace("10.0.0.2", '"x'), hello(18446744073709551615)]))
    put("learnt", f"myid {OWN}\ncurrent-epoch 7\nmonitor a 10.0.0.1 1 1\nknown-replica a 10.0.0.2 2\n"
        f"known-sentinel a 10.0.0.3 3 {KNOWN}\nconfig-epoch a 7\nleader-epoch a 6\nauth-pass a x\nrename-command a GET b\n\n")
    put("settings", f"myid {OWN}\nannounce-ip 10.0.0.9\nannounce-port 7\nsentinel-user a\nsentinel-pass b\nmonitor a 10.0.0.1 1 1\n"
        "notification-script a /bin/true\nclient-reconfig-script a /bin/false\nauth-user a c\nparallel-syncs a 3\n"
        "failover-timeout a 9\nmaster-reboot-down-after-period a 5\n\n")
    put("refused", "monitor a 10.0.0.1 1 0\nmonitor a b 1 1\nmonitor a 10.0.0.1 99999 1\nmonitor a 10.0.0.1 1 1\nmonitor a 10.0.0.1 1 1\n"
        "quorum a 2\nknown-replica b 10.0.0.1 1\nmyid x\n\n")
    put("odd_info", watched + primary.replace("6379", "-1") + "role:slave\nmaster_host:\nmaster_port:x\nslave_priority:1e9\nslave7:\n\n"
        + replica.replace("slave_repl_offset:5", "slave_repl_offset:-5\nmaster_link_down_since_seconds:99999999999999"))
    put("two", "monitor a 10.0.0.1 1 1\nmonitor b 10.0.0.1 2 1\n\n" + hello().replace("shop", "a") + "\n" + hello().replace("shop", "b")
        + "\n" + hello().replace("shop", "b").replace("10.0.1.1", "10.0.1.2"))
    put("names", "resolve-hostnames yes\nannounce-hostnames yes\nmonitor shop localhost 6379 1\n\n" + primary + "\n" + hello(1, "other"))


def modules():
    recorded = HERE.parent / "data" / "modules"
    for number, line in enumerate((recorded / "dumps.jsonl").read_bytes().splitlines()):
        if number < 3 or number % 3 == 1:
            write("restore", f"module_{number}", bytes.fromhex(json.loads(line)["steps"][0]["send"][3]["hex"]))
    for file in recorded.glob("*.rdb"):
        write("rdb", f"modules_{file.stem}", file.read_bytes())
    layer = struct.pack("<QQQddIQB", 8, 64, 1, 0.1, 4.8, 4, 3, 0)
    for layers in (1, 2, 3):
        for flags, expansion in ((5, 1), (5, 2), (5, 32768), (13, 0)):
            write("bloom", f"layers_{layers}_expansion_{expansion}", struct.pack("<QIII", layers, layers, flags, expansion) + layers * layer)
    write("calls", "bloom", "\n".join([
        "BF.RESERVE a 0.1 2 EXPANSION 3", "BF.MADD a 1 2 3 4 5", "BF.ADD b 1", "BF.INSERT c CAPACITY 2 ERROR 0.01 NONSCALING ITEMS 1 2 3",
        "BF.SCANDUMP a 0", "BF.SCANDUMP a 9", "BF.LOADCHUNK a 5 bits", "COPY a d", "BF.MEXISTS d 1 9", "BF.INFO c", "BF.DEBUG a", "BF.CARD b"]))
    write("calls", "json_documents", "\n".join([
        """JSON.SET a $ '{"a":[1,2.5,{"a":true}],"s":"x","n":1}'""", "COPY a b", "JSON.NUMINCRBY a $..* 2", "JSON.TOGGLE a $..a",
        "JSON.ARRINSERT a $.a -1 null", "JSON.ARRPOP a $.a 0", "JSON.ARRTRIM b .a 1 -1", """JSON.MERGE b $ '{"s":null}'""",
        "JSON.MSET a $.n [] c $ 1", "JSON.DEL a $..[?(@>1)]", "JSON.CLEAR b $.*", "JSON.GET a $..a"]))


def shared_document():
    def field(text):
        return f"{len(text)}:{text}"

    def put(name, *entries, version="1"):
        write("shared_document", name, version + field('user "a"') + "".join(field(key) + field(body) for key, body in entries))

    put("empty")
    put("later_format", version="2")
    put("directives", ("maxmemory", "=" + field("100")), ("save", "=" + field("")))
    put("deleted", ("library:a", "-"), ("user:a", "-"))
    put("library", ("library:a", "=" + field("#!lua name=a\nredis.register_function('f', function() end)")))
    put("later_fields", ("other:a", "=" + field("x") + field("y")), ("user:a", "-" + field("y")))
    put("unsorted", ("timeout", "-"), ("hz", "-"))
    put("twice", ("hz", "-"), ("hz", "-"))
    put("password", ("user:a", "=" + field("on\n#" + "ab" * 32 + "\n~app:*\n&*\n+@all\n-@dangerous\n+config|get")))
    put("selectors", ("user:a", "=" + field('off\nnopass\n%R~a\n-@all\n+select|0\n("~b)" &c +get)\n(+@all -slowlog)')))
    put("unknown_rule", ("user:a", "=" + field("on\n+nosuch")))


def settings_record():
    def numbers(*values):
        return struct.pack(f"<{len(values)}Q", *values)

    def record_id(number, cluster=7, takeovers=0):
        return numbers(cluster, takeovers, takeovers, number, number) if number else bytes(40)

    def record(number, acceptors=(OWN, KNOWN), **series):
        if not number:
            return b"\0"
        return b"\1" + record_id(number, **series) + numbers(len(acceptors)) + "".join(acceptors).encode() + numbers(1, 9, 3) + b"doc"

    def status(saved, **series):
        return numbers(5, saved) + b"\1\1" + record_id(saved, **series) * 2 + numbers(1, 2) + b"hz" + numbers(0)

    def message(kind, saved, carried=0, **series):
        return bytes([kind]) + numbers(1, 1, 9, 9, 9, 9, 8, 8) + b"\0" + record(carried, **series) + status(saved, **series)

    def file(own, accepted=0, node=OWN, lost=0):
        return b"skein-settings-1\n" + node.encode() + own + numbers(2, 2, accepted, accepted) + record(accepted) + bytes([lost])

    first, last = message(3, 1, 1), 2**64 - 1
    for name, data in {
        "heartbeat": status(1), "status": message(0, 3), "query": message(1, 0), "fetch": first + message(2, 0),
        "first_round": message(4, 0) + message(4, 0, 1), "later_round": first + message(4, 1) + message(4, 1, 2),
        "vote": first + message(5, 1, 2), "takeover": message(3, 5, 5) + message(3, 2, 2, takeovers=1),
        "other_cluster": first + message(3, 2, 2, cluster=8), "last_number": message(3, last, last),
    }.items():
        write("settings_messages", name, data)
    for name, data in {
        "promise": file(record(0)), "first_vote": file(record(0), 1), "record": file(record(1)), "vote": file(record(1), 2),
        "only_acceptor": file(record(1, [OWN]), 2), "copied": file(record(1), 2, KNOWN), "lost_votes": file(record(1), lost=1),
        "wrong_successor": file(record(1), 3), "unsorted": file(record(1, [KNOWN, OWN])), "last_number": file(record(last, [OWN])),
    }.items():
        write("settings_file", name, data)


def json_documents():
    texts = {"record": '{"a": [1, true, false, null], "b": {"c": "d"}, "e": []}', "repeated_names": r'{"a":1,"\u0061":{"b":1,"b":2},"":3}',
             "integers": "[0,-0,-129,9223372036854775808,-9223372036854775809,18446744073709551616]", "scalar": " -1.5E+3\n",
             "doubles": "[[0.5,1.0],[0.1,1e-5,1e-999,1.7e308]]", "escapes": r'"é\ud83d\ude00\n\"\\\/\u0000"', "lone_surrogate": r'"\udc00"',
             "deep": "[" * 128 + "]" * 128, "unbalanced": "1],[2", "colon_in_array": '["a":1]', "unclosed": '[{"a":[', "tree": str([[0.1] * 1100, 1])}
    cbor = {"map": "a36161f56162f6616180", "integers": "851818 390100 1a00010000 1bffffffffffffffff 3bffffffffffffffff", "text": "64c3a90a22",
            "floats": "83f93c00 fa3fc00000 fb3fb999999999999a", "signed_array": "d84d444a00d4fe", "unsigned_array": "d84748ffffffffffffffff",
            "half_array": "d85444a8540100", "bfloat_array": "da0001000042803f", "infinite": "d855440000807f", "deep": "81" * 128 + "00",
            "huge_count": "9bffffffffffffffff00", "huge_text": "7bfffffffffffffff861"}
    paths = {"legacy": 'a[1]["s"]', "descent": "$..*", "names": r"""$..['a',"q\"\\",'']""", "indexes": "$.a[0,-1,99].n", "slice": "$..[-3:4:2]",
             "logic": "$.a[?((@.n>1||@.s=='x')&&@.n!=null)]", "regex": r'$..[?(@=~"(?i)^[\w-]\d*$")]', "stored_regex": "$.a[?@.s=~$.re]",
             "nested_filter": "$[?(@[?(@.n<=-1.5e0)])]", "containers": "$..[?(@==$.b.*)]"}
    for target, inputs in (("text", texts), ("cbor", cbor), ("path", paths)):
        for name, data in inputs.items():
            write(f"json_{target}", name, bytes.fromhex(data) if target == "cbor" else data)


if __name__ == "__main__":
    for corpus in (resp, keys, calls, primary_words, bus, bus_extensions, signed_link, nodes_conf, config, text, rdb, restore,
                   newer_versions, modules, psync, append_only, sentinel, shared_document, json_documents, settings_record, scripts):
        corpus()
