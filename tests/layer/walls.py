"""The house as data: which rooms there are, what each may include, and what a pure room may call.

Change a wall here only together with docs/internals/architecture.md and the reason for it.
"""

# room -> (wing, pure, rooms whose headers it may include)
ROOMS = {
    "base": ("governance", True, []),
    "cel": ("governance", True, ["base"]),
    "json": ("governance", True, ["base", "cel"]),
    "avro": ("governance", True, ["base", "cel"]),
    "msgpack": ("governance", True, ["base", "cel", "json"]),
    "protobuf": ("governance", True, ["base", "cel"]),
    "schema": ("governance", True, ["base", "cel", "json", "msgpack", "avro", "protobuf"]),
    "protovalidate": ("governance", True, ["base", "cel", "protobuf", "schema"]),
    "sign": ("governance", True, ["base"]),
    "sasl": ("governance", True, ["base"]),
    "policy": ("governance", True, ["base", "cel", "protovalidate", "schema", "sign"]),
    "jwt": ("governance", True, ["base"]),
    "access": ("governance", True, ["base", "schema", "policy"]),
    "audit": ("governance", True, ["base"]),
    "proof": ("governance", True, ["base", "schema", "sign", "policy", "audit"]),
    "flows": ("governance", True, ["base", "policy"]),
    "alarm": ("governance", True, ["base"]),
    "usage": ("governance", True, ["base"]),
    "catalogue": ("controlplane", True, ["base", "access", "schema", "sign", "sasl", "policy", "audit"]),
    "decide": ("controlplane", True, ["base", "access", "protovalidate", "schema", "sign", "sasl", "policy", "audit", "proof", "usage", "catalogue"]),
    "placement": ("controlplane", True, ["base", "schema", "sign", "policy", "catalogue"]),
    "member": ("controlplane", True, ["base", "schema", "sign", "policy", "catalogue", "decide", "placement"]),
    "raft": ("controlplane", False, ["base"]),
    "address": ("controlplane", False, ["base"]),
    "link": ("controlplane", False, ["base", "policy", "address"]),
    "http": ("controlplane", False, ["base", "usage", "address"]),
    "os": ("controlplane", False, ["base"]),
    "httpclient": ("controlplane", False, ["base", "os"]),
    "apiclient": ("controlplane", False, ["base", "os", "httpclient"]),
    "console": ("controlplane", True, ["base"]),
    "generate": ("controlplane", True, ["base", "protobuf", "schema"]),
    "csv": ("controlplane", True, ["base"]),
    "fields": ("controlplane", True, ["base", "bodies", "protobuf", "schema"]),
    "draft": ("controlplane", True, ["base", "protobuf", "schema", "policy", "csv"]),
    "survey": ("controlplane", True, ["base", "cel", "schema", "policy", "draft"]),
    "clientconfig": ("controlplane", True, ["base", "policy", "catalogue"]),
    "asyncapi": ("controlplane", True, ["base", "schema", "policy", "catalogue", "clientconfig"]),
    "registry": ("controlplane", True, ["base", "protobuf", "protovalidate", "schema", "policy", "catalogue"]),
    "bodies": ("controlplane", True, ["base"]),
    "routes": ("controlplane", True, ["base", "policy"]),
    "doctor": ("controlplane", True, ["alarm", "base", "flows", "access", "schema", "policy", "catalogue"]),
    "api": ("controlplane", True, ["alarm", "doctor", "fields", "routes", "base", "bodies", "proof", "flows", "access", "schema", "sign", "policy", "audit", "catalogue", "clientconfig", "asyncapi", "registry"]),
    "documents": ("controlplane", False, ["base", "protobuf", "schema", "policy", "asyncapi", "os"]),
    "cli": ("controlplane", False, ["alarm", "base", "bodies", "proof", "protobuf", "schema", "sign", "policy", "audit", "asyncapi", "generate", "httpclient",
                                    "os", "apiclient", "documents", "clientconfig", "csv", "draft", "fields", "sasl"]),
    "wire": ("node", True, ["base"]),
    "log": ("node", True, ["base", "wire"]),
    "idindex": ("node", True, ["base", "log"]),
    "tier": ("node", True, ["base", "catalogue", "wire", "log"]),
    "txn": ("node", True, ["base", "timer", "usage", "wire"]),
    "admit": ("node", True, ["base", "schema", "sign", "policy", "catalogue", "wire", "events"]),
    "replica": ("node", True, ["base"]),
    "timer": ("node", True, ["base"]),
    "quota": ("node", True, ["base"]),
    "formation": ("node", True, ["base"]),
    "attachments": ("node", True, ["base"]),
    "queue": ("node", True, ["base", "timer"]),
    "group": ("node", True, ["base", "timer", "usage", "wire"]),
    "broker": ("node", True, ["alarm", "base", "flows", "access", "schema", "sign", "sasl", "policy", "audit", "catalogue", "wire",
                              "log", "txn", "admit", "replica", "timer", "quota", "usage", "attachments", "group", "queue", "tier", "idindex"]),
    "kafka": ("node", True, ["base", "flows", "access", "policy", "catalogue", "wire", "log", "txn", "replica", "timer",
                             "quota", "usage", "group", "queue", "tier", "broker"]),
    "events": ("node", True, ["base", "json", "schema", "sign", "policy", "catalogue", "wire", "timer", "queue",
                              "access", "flows", "attachments", "quota", "routes", "usage"]),
    "webhook": ("node", True, ["base", "schema", "sign", "policy", "catalogue", "wire", "events", "queue"]),
    "replies": ("node", True, ["base", "policy", "catalogue", "wire", "events", "txn"]),
    "mirror": ("node", True, ["alarm", "base", "schema", "sasl", "policy", "catalogue", "wire", "events", "access"]),
    "trace": ("node", True, ["base", "schema", "sign", "policy", "catalogue", "wire", "log", "group", "queue", "events", "tier"]),
    "tracer": ("node", False, ["base", "policy", "log", "broker", "trace", "threads", "disk", "runtime"]),
    "threads": ("node", False, ["base"]),
    "disk": ("node", False, ["base", "catalogue", "address", "log", "broker", "threads"]),
    "s3": ("node", False, ["base", "os", "httpclient"]),
    "tierstore": ("node", False, ["base", "os", "httpclient", "s3", "tier", "threads"]),
    "net": ("node", False, ["base", "policy", "address", "wire", "log", "broker", "threads", "disk"]),
    "runtime": ("node", False, ["base", "threads", "disk", "net", "schema", "sign", "policy", "audit", "catalogue", "raft",
                                "address", "http", "api", "wire", "log", "txn", "admit", "replica", "timer",
                                "quota", "usage", "group", "broker", "kafka", "tier", "tierstore"]),
    "tlsproxy": ("node", False, ["base", "os", "policy", "address", "httpclient", "threads"]),
    "oidc": ("node", False, ["base", "jwt", "httpclient", "threads"]),
    "otlp": ("node", False, ["base", "policy", "httpclient", "wire", "broker", "threads"]),
    "kafkaclient": ("node", False, ["base", "os", "httpclient", "apiclient", "wire", "group"]),
    "backup": ("node", False, ["base", "bodies", "schema", "sign", "policy", "audit", "httpclient", "cli", "wire", "kafkaclient",
                               "txn", "group", "queue", "catalogue", "decide", "os", "apiclient", "documents", "s3", "events",
                               "admit", "attachments", "log", "tier", "tierstore"]),
    "commands": ("node", False, ["base", "bodies", "schema", "sign", "policy", "catalogue", "cli", "wire", "events", "kafkaclient", "os", "apiclient",
                                 "documents", "csv"]),
    "surveyor": ("node", False, ["base", "schema", "sasl", "os", "httpclient", "apiclient", "cli", "survey", "catalogue", "wire", "mirror", "kafkaclient", "backup"]),
    "identity": ("node", False, ["base", "address", "formation", "link", "http", "os", "apiclient", "threads", "disk", "runtime"]),
    "recover": ("node", False, ["base", "schema", "sign", "policy", "audit", "catalogue", "decide", "member", "raft", "link",
                                "os", "httpclient", "apiclient", "cli", "log", "threads", "disk", "runtime", "identity", "tier", "tierstore"]),
    "auditstore": ("node", False, ["base", "wire", "events", "policy", "audit", "catalogue", "broker", "threads", "disk", "runtime"]),
    "diagnostics": ("node", False, ["base", "policy", "threads"]),
    "control": ("node", False, ["alarm", "base", "flows", "diagnostics", "schema", "sign", "policy", "audit", "catalogue", "placement",
                                "member", "raft", "address", "link", "wire", "log", "group", "broker", "threads", "disk", "runtime",
                                "identity", "auditstore"]),
    "admin": ("node", False, ["base", "bodies", "replies", "doctor", "proof", "admit", "flows", "diagnostics", "access", "sasl", "schema", "sign", "policy", "audit", "catalogue", "address",
                              "link", "http", "asyncapi", "api", "wire", "group", "broker", "threads", "disk", "runtime", "identity",
                              "auditstore", "control", "events", "trace", "tracer", "console", "webhook", "mirror", "usage"]),
    "gateway": ("node", False, ["base", "flows", "policy", "catalogue", "address", "http", "api", "broker", "threads", "net",
                                "runtime", "auditstore", "admin", "webhook", "replies", "mirror", "httpclient", "events", "os", "usage"]),
    "main": ("node", False, ["alarm", "doctor", "survey", "httpclient", "base", "otlp", "diagnostics", "decide", "schema", "sign", "policy", "audit", "catalogue", "placement",
                             "raft", "address", "link", "http", "api", "os", "apiclient", "documents", "cli", "wire", "log", "broker",
                             "threads", "disk", "runtime", "tlsproxy", "oidc", "backup", "commands", "surveyor", "recover", "identity", "auditstore", "control", "admin",
                             "clientconfig", "httpclient", "events", "formation", "gateway", "tracer", "tier", "tierstore", "usage"]),
}

# The directories, within their layer, of the modules that are not in one directory of their own name.
DIRECTORIES = {
    "backup": ["commands/backup", "commands/restore", "commands/migrate"],
    "commands": ["commands/records"],
    "kafkaclient": ["commands/client"],
    "recover": ["commands/recover"],
    "surveyor": ["commands/survey"],
    "s3": ["objectstore/s3"],
    "tierstore": ["objectstore/tier"],
    "tracer": ["trace/thread"],
}


def module_of(path: str) -> str:
    """The module of a file, given by its path within its layer."""
    parts = path.split("/")
    return next((name for name, own in DIRECTORIES.items() if "/".join(parts[:2]) in own), parts[0])


# node and controlplane meet in these headers only (design: the view, a request, a report).
MEETING_HEADERS = {"catalogue/view.h", "catalogue/config.h", "catalogue/deferral.h", "catalogue/outage.h", "catalogue/kept_records.h", "catalogue/earlier_contracts.h", "catalogue/redrive/resolved.h", "catalogue/retention.h", "catalogue/development.h", "catalogue/fitness.h", "catalogue/view_defaults.h", "catalogue/groups/view_groups.h", "catalogue/history/history_chain.h", "catalogue/erasure/erasures.h", "catalogue/erasure/erased_identity.h", "catalogue/erasure/erasure_site.h", "catalogue/restore/backup_locations.h", "catalogue/access/view_permits.h", "catalogue/masks/view_mask.h", "catalogue/masks/view_personal.h", "catalogue/masks/view_redact.h", "catalogue/links/links.h", "catalogue/replies/relations.h", "catalogue/restore/view_hold.h", "catalogue/history/skips.h", "catalogue/standby/audit_copies.h", "catalogue/standby/checkpoint.h", "catalogue/standby/site.h", "catalogue/standby/site_addresses.h", "catalogue/standby/site_histories.h", "catalogue/access/tokens.h", "catalogue/access/principal_teams.h", "catalogue/access/team_quotas.h", "catalogue/access/disclosure.h", "catalogue/request.h", "catalogue/report.h", "catalogue/usage_report.h"}
MEETING_ROOMS = {"admit", "broker", "kafka"}

# The parts of node/broker, each a subdirectory with a field of its name in struct broker, and the headers of other
# parts that each may include. Every part's state.h is visible to all, but only its own part may use that field.
BROKER_PARTS = {
    "sessions": [],
    "partitions": [],
    # A coordinator keeps its state in a partition's log, and always runs beside that partition.
    "coordinators": ["partitions/partition.h", "partitions/coordinator_hooks.h",
                     "partitions/unfinished.h"],
    # A queue reads the log of a partition that this node leads.
    "queues": ["partitions/partition.h", "partitions/queue_hooks.h", "partitions/record_time.h", "partitions/repair/repair.h",
               "partitions/repair/repair_peer.h", "partitions/retry_delay.h", "partitions/transactions/stable.h", "partitions/tier/read.h",
               "partitions/visible.h", "partitions/team_storage.h", "partitions/redrive/conditions.h",
               "partitions/unfinished.h"],
}

# What any pure room may call besides other rooms: functions of their arguments alone.
PURE_CALLS = r"""
    mem(cpy|move|set|cmp|chr|rchr|mem|ccpy) (str(cpy|len|nlen|cmp|ncmp|chr|rchr|str|spn|cspn|pbrk|casecmp|ncasecmp|tod|toll|toull|tol|toul)) stpcpy
    v?snprintf v?sscanf __isoc(99|23)_v?sscanf __isoc23_strto(u?ll?|[iu]max) qsort qsort_r bsearch (__)?(mem|str|stp|v?snprintf|v?sprintf)\w*_chk __stack_chk_fail
    __assert_fail abs labs l?round l?floor l?ceil l?rint fmod pow log10 log2 log exp sqrt trunc ldexp frexp modf nextafter isnan isinf fabs
    __ctype_(b|tolower|toupper)_loc tolower toupper isdigit isalpha isalnum isspace isxdigit isprint
    _GLOBAL_OFFSET_TABLE_ __(asan|ubsan|tsan|sanitizer)_\w+ __gcov\w* __errno_location __explicit_bzero_chk explicit_bzero
    __tls_get_addr
"""

# What one pure room may call besides, and why it stays pure.
ROOM_CALLS = {
    # mem.h and check.h are the doors to the heap and to the end of the process; a decimal is printed
    # and read by the C library in the "C" locale that no room changes.
    # Base64, SipHash, iconv and the parsing of addresses are functions of their arguments.
    "base": r"""malloc calloc realloc free madvise abort write __errno_location inet_pton inet_aton
        sodium_base64_encoded_len sodium_bin2base64 sodium_base642bin crypto_shorthash_siphash24 iconv iconv_open iconv_close
        EVP_(En|De)codeBlock _ZSt(8to|10from)_chars\w+""",
    # Byte functions of libraries: no I/O, no state but what the caller holds.
    "json": r"pcre2_\w+_8 __u?(mod|div)ti3 __umodti3",
    # RE2's cache changes no result (cel/regex.h). The rest converts doubles and divides 128 bits.
    "cel": r"cel_regex_\w+ _ZSt(8to|10from)_chars\w+ __u?(mod|div)ti3 __u?divmodti4",
    # libprotobuf reads texts behind one function of its arguments (protobuf/text.h).
    "protobuf": r"proto_text_read",
    "generate": r"proto_text_read proto_standard_file",
    "registry": r"proto_text_read",
    "schema": r"proto_text_read proto_standard_file",  # and a table in the same library
    "sign": r"crypto_\w+ sodium_\w+ SHA256\w* EVP_\w+ CRYPTO_\w+",
    "sasl": r"EVP_\w+ HMAC SHA256_\w+ SHA512_\w+ CRYPTO_memcmp OPENSSL_cleanse",
    "policy": r"pcre2_\w+_8 crypto_\w+ SHA256\w* EVP_\w+ crc32",
    "group": r"pcre2_\w+_8",
    "jwt": r"EVP_\w+ OSSL_PARAM_\w+ BN_\w+ ECDSA_SIG_\w+ i2d_ECDSA_SIG ERR_clear_error",
    "proof": r"crypto_\w+ sodium_\w+",
    "audit": r"SHA256\w* EVP_\w+ crypto_\w+",
    # SQLite in memory: a data structure behind SQL.
    "catalogue": r"sqlite3_\w+ ZSTD_\w+ SHA256\w* EVP_\w+ crypto_\w+ free",
    "decide": r"sqlite3_\w+ ZSTD_\w+ SHA256\w* EVP_\w+ crypto_\w+ free",
    # Random bytes that come of a secret seed, and wiping it.
    "member": r"randombytes_buf_deterministic sodium_memzero",
    "console": r"inflate\w*",
    "asyncapi": r"EVP_\w+",
    "api": r"SHA256\w* CRYPTO_memcmp crypto_\w+",
    "wire": r"(in|de)flate\w* crc32 snappy_\w+ LZ4\w+ ZSTD_\w+ XXH\w+",
    "log": r"strerror",  # the words for an errno that a disk operation returned
    "admit": r"crypto_generichash SHA256\w* EVP_\w+",
    "events": r"crypto_\w+ SHA256 EVP_(MD_CTX_|Digest|sha256)\w*",
    "formation": r"crypto_\w+ sodium_memzero",
    "webhook": r"crypto_\w+ EVP_(MAC_|PKEY_|MD_CTX_|DigestSign)\w*",
    "tier": r"SHA256 EVP_\w+",
    "broker": r"SHA256\w* EVP_\w+",
}

# Writable file-scope data that pure rooms may have (documented exceptions).
ROOM_DATA = {
    "base": {"sink_function", "sink_arg", "sink_least"},  # log.h: the log sink
}

# Files that are longer than layer.py allows, and how long they may be. Only shrinks.
LONG_FILES: dict[str, int] = {}

# Rooms in which more files call each other in a circle than layer.py allows, and how many. Only shrinks:
# whoever makes a cycle smaller lowers the number.
CYCLES: dict[str, int] = {}

# How often a file of tests/system imports one that has cases. Only falls: shared code belongs in tests/system/support.
TEST_FILE_IMPORTS = 161

# What controlplane/bodies replaces. The numbers only fall: whoever removes some lowers them.
UNTYPED_BODIES = {"uses of cJSON": 1096, "hand-written schemas": 189}

# Rules that are implemented once: what shows a second implementation, where it may occur, and what to do instead.
# Plans and the reports about permissions describe clearance, but return no part of a record.
SINGLE_RULES = [
    (r"\b(view_is_cleared|view_is_cleared_api|view_team_is_cleared|view_decide_clearance|access_decide_clearance)\(",
     ("governance/access/", "controlplane/catalogue/access/disclosure.c", "controlplane/catalogue/masks/view_personal.",
      "controlplane/decide/", "controlplane/catalogue/access/accessors.c", "controlplane/api/access/explanation.c",
      "controlplane/api/masks/personal.c"),
     "ask view_disclose instead"),
    (r"\b(plog_truncate|plog_reset)\(", ("node/log/", "node/broker/partitions/cut.c"), "use broker/partitions/cut.h"),
    (r"\brebuild_(before_truncation|truncated|reset)\(", ("node/broker/partitions/rebuild.", "node/broker/partitions/cut.c"),
     "use broker/partitions/cut.h"),
    (r'(?i)\\xef\\xbb|\\xff\\xfe|\\xfe\\xff|== 0xfeff\b|\biconv(_open)?\(|\[0\] == 0xf[ef] && \S+\[1\] == 0xf[ef]',
     ("governance/base/text_encoding.c",), "use base/text_encoding.h"),
    # These read what may be binary, what the system or Writ itself wrote, or what they decode themselves.
    (r"\bfile_read\(",
     ("controlplane/os/", "controlplane/apiclient/client_pins.c", "controlplane/cli/applications/", "controlplane/cli/contexts/context_add.c",
      "controlplane/cli/erasure/erase.c", "controlplane/cli/explain.c", "controlplane/cli/records/prove.c", "controlplane/cli/sign.c",
      "controlplane/documents/schema_update.c",  # keeps the byte order mark of the file that it rewrites
      "controlplane/documents/bundle_protobuf.c", "node/commands/backup/erasing.c", "node/commands/backup/secrets.c",
      "node/commands/survey/out_directory.c", "node/commands/survey/settings.c", "node/identity/secret_file.c", "node/main/dev/"),
     "read a user's text with file_read_text"),
    (r'"~[01]"', ("governance/base/field_path.",), "use base/field_path.h"),
    # The libraries in governance/clients are built without the rest of Writ.
    (r"\bsodium_(bin2base64|base642bin)\(|\bEVP_(En|De)code(Block|Update)\(|xyz0123456789(\+/|-_)\"",
     ("governance/base/base64.c", "governance/clients/"), "use the base64 functions of base/codec.h"),
    (r"0x736f6d65|\bcrypto_shorthash(_siphash24)?\(", ("governance/base/map.c",), "use hash_bytes"),
    (r"\bstrptime\(|\[10\] [=!]= '[Tt]'|\[4\] [=!]= '-'[^;]*\[7\] [=!]= '-'|\[2\] [=!]= ':'[^;]*\[5\] [=!]= ':'|% 400\b",
     ("governance/base/rfc3339.c", "governance/base/quantity.c", "governance/clients/"), "use base/rfc3339.h"),
    (r"\b(inet_(pton|aton|addr)|uv_inet_pton)\(|(strstr|memmem)\([^;]*\"::\"", ("governance/base/ip.c",), "use base/ip.h"),
    (r"%%%02[Xx]|== '%'[^;]*\b(hex_digit|json_hex4|isxdigit)\(|\bcurl_easy_(un)?escape\b", ("governance/base/percent.c",),
     "use base/percent.h"),
    # uri_secrets.c finds URLs in any text. The name of a Kafka listener, as in SASL_SSL://host, is no scheme.
    (r'"://"\) \+ 3|\w = strstr\([^;]*"://"\)[,;]|SLICE_LIT\("://"\)|slice_take\([^;]*"://"\)|"[:\]]?/\?#?"\)',
     ("governance/base/uri_secrets.c", "node/commands/survey/brokers.c"), "use base/uri_parts.h"),
    # Only the validator resolves a reference of a JSON Schema. So do the two bundlers, which make one schema from files and
    # from an AsyncAPI document. Others may not read the text of a reference or an anchor, or follow a fragment. They may write one.
    (r'\buri_resolve\(|\b(?!json_member_)\w*(text|string|raw|cstr)\w*\([^;{]*, "\$(ref|dynamicRef|recursiveRef|dynamicAnchor)"[,)]'
     r'|slice_take\([^;]*"#"\)[^;]*;?[^;]*\bjson_(index_)?at\(|\b(resolve_reference|resolve_text)\(c,',
     ("governance/base/uri.", "governance/json/discover.c", "governance/json/compiler.c", "governance/json/applicators.c",
      "governance/json/targets.c", "controlplane/documents/bundle_json.c", "controlplane/documents/asyncapi_files.c",
      "controlplane/asyncapi/bundle.c", "controlplane/asyncapi/import.c", "controlplane/asyncapi/avro.c"),
     "use json/targets.h"),
]
