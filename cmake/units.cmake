# Groups the layers into compilation units, and sets their optimization levels. A layer belongs to the first unit with
# a pattern that matches its name. The slowest units come first, because the build starts them in this order.
#
# Code that runs for each request or key has the preset's optimization level. The units marked COLD have a lower one.
skein_unit(server COLD LAYERS "server(/(cluster|log|migrations|process|sentinel|snapshots))?" "tools(/.*)?" disk)
skein_unit(cluster COLD LAYERS "cluster/(forming|gossip|node)")
skein_unit(admin COLD LAYERS config doctor commands "commands/(cluster|debug|introspection|replication|reports|sentinel|server)")
skein_unit(io LAYERS net tls "server/.*")
skein_unit(commands LAYERS "commands/.*")
skein_unit(data LAYERS base "keyspace(/.*)?" persist "cluster/.*")
skein_unit(requests LAYERS resp stats "command(/table)?" acl session dispatch pubsub "scripting(/engine)?" services)
skein_unit(replication LAYERS append_only "replication(/commit)?")
skein_unit(sentinel COLD LAYERS sentinel)
skein_unit(main COLD LAYERS main)

# A test program with its own allocator must be able to leave these objects out.
skein_compile_apart(base/memory.cc base/memory_growth.cc base/quiet_thread.cc base/relocator.cc)
# Boost has its own copy of asio, which conflicts with the standalone one.
skein_compile_apart(server/monitoring/http_request.cc)
