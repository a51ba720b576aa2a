# Groups the sources into compilation units, and sets their optimization levels. A source belongs to the unit with the
# longest prefix of its path below src. The slowest units come first, because the build starts them in this order.
#
# Code that runs for each request or key has the preset's level. Code that runs for each connection, packet or
# administrative command has -O1, and code that runs even less often has -Og.
skein_unit(server LEVEL -O1 SOURCES server/ disk/ tls/context net/bus_probe net/dialer net/listeners net/name_lookup net/resp_client
                                    server/append_only/life/ server/append_only/aof_directory server/append_only/aof_lock
                                    server/append_only/read_only_replay server/append_only/unloaded_data)
skein_unit(cluster LEVEL -O1 SOURCES cluster/forming/ cluster/gossip/ cluster/node/ cluster/settings/)
skein_unit(io SOURCES net/ tls/ server/clients/ server/replication/ server/append_only/)
skein_unit(commands SOURCES commands/ command/ acl/ session/ dispatch/ pubsub/ scripting/ services/ resp/ stats/
                            config/config config/group_rules config/lookup)
skein_unit(tools LEVEL -Og SOURCES tools/ config/ commands/cluster/doctor_json server/monitoring/dashboard
                                   server/monitoring/peer_summaries server/monitoring/http_request)
skein_unit(data SOURCES base/ keyspace/ persist/ cluster/ append_only/ replication/)
skein_unit(modules SOURCES modules/)
skein_unit(admin LEVEL -O1 SOURCES commands/cluster/ commands/debug/ commands/introspection/ commands/replication/ commands/reports/
                                   commands/sentinel/ commands/server/ config/shared_ acl/shared_ scripting/shared_ doctor/ sentinel/listing)
skein_unit(copy LEVEL -O1 SOURCES tools/copy/ tools/blocking_client tools/backup/shard_)
skein_unit(control LEVEL -Og SOURCES sentinel/ append_only/rewrite_ replication/primary_link)
skein_unit(main LEVEL -Og SOURCES main/)

# A test program with its own allocator must be able to replace operator new, so that must not be inlined.
skein_compile_apart(base/memory.cc)
# Boost has its own copy of asio, which conflicts with the standalone one.
skein_compile_apart(server/monitoring/http_request.cc)
