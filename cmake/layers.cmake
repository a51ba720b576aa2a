# The layers and the edges between them: the only place that says who may see whom.
skein_layer(base LIBS crypto nlohmann_json::nlohmann_json)
skein_layer(resp SEES base)
skein_layer(config SEES base)
skein_layer(stats SEES base)
skein_layer(keyspace/packed SEES base)
skein_layer(keyspace/table SEES base)
skein_layer(keyspace/values SEES base keyspace/packed keyspace/table LIBS lzf)
skein_layer(keyspace SEES base keyspace/packed keyspace/table keyspace/values)

# The value types of the built-in modules. Their registry, base/builtin_modules.h, forward-declares ModuleType and CommandSpec.
skein_layer(modules/json SEES base keyspace keyspace/values LIBS simdjson re2 cbor)
skein_layer(modules/bloom SEES base keyspace keyspace/values)
skein_layer(modules SEES base keyspace modules/json modules/bloom)

skein_layer(persist SEES base keyspace keyspace/packed modules LIBS lzf FOLDERS values records)
skein_layer(append_only SEES base resp keyspace modules persist)
skein_layer(replication SEES base resp)
skein_layer(doctor SEES base)
skein_layer(sentinel SEES base resp doctor FOLDERS parts)
skein_layer(cluster/topology SEES base)
skein_layer(cluster/bus SEES base cluster/topology)
skein_layer(cluster/gossip SEES base cluster/topology cluster/bus)
skein_layer(cluster/forming SEES base cluster/topology)
skein_layer(cluster/settings SEES base)
# With ORDERED, a folder may use only the folders before it. The files outside the folders come last.
# state/knowledge.h may name any component as the owner of some facts.
skein_layer(cluster/node ORDERED SEES base doctor cluster/topology cluster/bus cluster/gossip cluster/forming cluster/settings
            FOLDERS rules shard_record types state links slots restart_guard elections sync failover settings members migration commands placement diagnosis)
skein_layer(replication/commit SEES base cluster/node)
skein_layer(cluster/router SEES base cluster/topology)

# Commands and their callers. A spec stores pointers to its handler functions, so command/table/flags.h forward-declares their
# parameter types, Call and NodeView. Apart from the registry of modules, this is the only place where
# a layer may name a type of a higher layer.
skein_layer(command/table SEES base)
skein_layer(acl SEES base config command/table)
skein_layer(session SEES base resp config keyspace command/table acl)
skein_layer(command SEES base resp config keyspace command/table acl session)
skein_layer(dispatch SEES base resp config stats keyspace command/table acl session command cluster/topology cluster/router)
skein_layer(pubsub SEES base resp config keyspace keyspace/table command/table acl session command)
skein_layer(scripting/engine SEES base resp LIBS skein_lua crypto FOLDERS libraries debugger)
skein_layer(scripting SEES base resp config keyspace command/table command scripting/engine)
skein_layer(services SEES base resp doctor config stats keyspace command/table session command pubsub scripting dispatch sentinel cluster/topology cluster/node)

# Commands, a family a folder. Those of data see their keyspace and nothing of the node.
skein_layer(commands/strings SEES base resp keyspace command/table command)
skein_layer(commands/hashes SEES base resp keyspace command/table command)
skein_layer(commands/sets SEES base resp keyspace keyspace/packed command/table command)
skein_layer(commands/lists SEES base resp keyspace command/table command)
skein_layer(commands/zsets SEES base resp keyspace keyspace/packed command/table command)
skein_layer(commands/streams SEES base resp keyspace keyspace/values command/table session command)
skein_layer(commands/bitmaps SEES base resp keyspace keyspace/values command/table command)
skein_layer(commands/hyperloglogs SEES base resp keyspace keyspace/values command/table command)
skein_layer(commands/geo SEES base resp keyspace keyspace/values command/table command)
skein_layer(commands/keys SEES base resp config keyspace command/table acl session command services)
skein_layer(commands/transfer SEES base resp keyspace persist command/table command services)
skein_layer(commands/transactions SEES base resp keyspace command/table session command dispatch services)
skein_layer(commands/scripting SEES base resp config stats keyspace persist command/table session command pubsub dispatch scripting/engine scripting services)
skein_layer(commands/connection SEES base resp config stats keyspace command/table session command pubsub services)
skein_layer(commands/pubsub SEES base resp command/table command pubsub services)
skein_layer(commands/introspection SEES base resp command/table command services)
skein_layer(commands/replication SEES base resp stats command/table acl session command services cluster/topology cluster/node)
skein_layer(commands/cluster SEES base doctor resp config stats keyspace command/table command services cluster/topology cluster/node
            LIBS nlohmann_json::nlohmann_json)
skein_layer(commands/server SEES base resp config stats keyspace command/table acl session command pubsub scripting services)
skein_layer(commands/debug SEES base resp config keyspace modules persist command/table command scripting services LIBS crypto)
skein_layer(commands/reports SEES base doctor resp config stats keyspace command/table session command pubsub scripting services sentinel cluster/node)
skein_layer(commands/sentinel SEES base resp command/table session command services sentinel)
skein_layer(modules/json/commands SEES base resp keyspace command/table command modules/json)
skein_layer(modules/bloom/commands SEES base resp config keyspace command/table command modules/bloom)
skein_layer(commands SEES base config command/table command commands/strings commands/hashes commands/sets commands/lists commands/zsets
                          commands/streams commands/bitmaps commands/hyperloglogs commands/geo commands/keys commands/transfer commands/transactions
                          commands/scripting commands/pubsub commands/connection commands/introspection commands/replication commands/cluster
                          commands/server commands/debug commands/reports commands/sentinel modules/json/commands modules/bloom/commands)

skein_layer(tls SEES base LIBS ssl crypto)
skein_layer(net SEES base resp tls cluster/bus LIBS uring)
skein_layer(disk SEES base)

# The node that acts, a subject a folder; what joins them is in `server` itself.
skein_layer(server/log SEES base config LIBS spdlog::spdlog)
skein_layer(server/process SEES base config)
skein_layer(server/clients SEES base resp config keyspace replication replication/commit cluster/node command/table session command dispatch services net server/log
            FOLDERS gates)
skein_layer(server/snapshots SEES base config keyspace persist append_only services disk server/log server/process)
skein_layer(server/replication SEES base resp config stats keyspace persist replication command/table session command dispatch services net disk
                                    server/log server/process server/clients server/snapshots
            FOLDERS primary replica)
skein_layer(server/append_only SEES base resp config stats keyspace persist append_only replication session command dispatch services disk
                                    server/log server/process server/clients server/snapshots server/replication
            FOLDERS life)
skein_layer(server/migrations SEES base resp config keyspace dispatch services net server/log server/clients)
skein_layer(server/cluster SEES base config keyspace session pubsub doctor cluster/bus cluster/settings cluster/node dispatch services net disk server/process)
skein_layer(server/sentinel SEES base resp config disk sentinel services net server/log)
skein_layer(server SEES base doctor resp config stats keyspace persist command/table acl session command pubsub dispatch scripting services commands commands/cluster commands/reports tls net disk server/log server/process server/clients
                        server/snapshots server/replication server/append_only server/migrations server/cluster server/sentinel sentinel replication cluster/topology cluster/settings cluster/node
                        append_only
            FOLDERS adapters keyspace startup shutdown roles kept_copies status ports scripting settings reports resharding monitoring LIBS nlohmann_json::nlohmann_json Boost::boost)
skein_embed_files(${CMAKE_SOURCE_DIR}/src/server/monitoring/dashboard)

# Offline tools. The manifest reader is a separate layer so that its fuzzer does not need the server.
skein_layer(tools/manifest SEES base cluster/topology LIBS nlohmann_json::nlohmann_json)
skein_layer(tools SEES base doctor resp config keyspace persist append_only replication cluster/topology cluster/node command/table acl command dispatch scripting
                              commands tls net disk server/append_only server tools/manifest
            FOLDERS backup check copy resize)
skein_layer(main SEES base config server/process server tools)

if(EXISTS ${CMAKE_SOURCE_DIR}/src/main/main.cc)
  set(build_info ${CMAKE_BINARY_DIR}/build_info.cc)
  add_custom_target(skein_build_info BYPRODUCTS ${build_info}
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${build_info}
            -P ${CMAKE_SOURCE_DIR}/cmake/build_info.cmake)
  # Written anew whenever the tree differs, so nothing else is compiled with it.
  set_source_files_properties(${build_info} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  add_executable(skein-server ${build_info})
  add_dependencies(skein-server skein_build_info)
  if(SKEIN_LARGE_UNITS)
    # Linking the whole archive keeps the order of its objects.
    target_link_libraries(skein-server PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,skein_units>)
  else()
    target_link_libraries(skein-server PRIVATE skein_main)
  endif()
  target_link_options(skein-server PRIVATE LINKER:-z,relro,-z,now)
  if(JEMALLOC_LIBRARY)
    target_link_libraries(skein-server PRIVATE ${JEMALLOC_LIBRARY})
  endif()
endif()
