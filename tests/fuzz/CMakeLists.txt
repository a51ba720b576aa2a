# Every target's corpus, driven by GoogleTest; with SKEIN_FUZZ (clang) also one libFuzzer
# program per target. SKEIN_FUZZ_ROUNDS=n makes a longer run of the corpora.
set(fuzz_targets resp keys calls bus signed_link nodes_conf config text rdb restore bloom psync append_only backup_manifest shared_document sentinel script)
list(TRANSFORM fuzz_targets REPLACE "(.+)" "fuzz_\\1.cc" OUTPUT_VARIABLE fuzz_sources)
list(APPEND fuzz_targets script_codecs libraries)  # in fuzz_script.cc
list(APPEND fuzz_sources fuzz_settings_record.cc)
list(APPEND fuzz_targets settings_messages settings_file)
list(APPEND fuzz_targets primary_words)  # in fuzz_calls.cc
list(APPEND fuzz_sources fuzz_json.cc)
list(APPEND fuzz_targets json_text json_cbor json_path)

# `fixture.cc` is the node without sockets that the command tests run on.
add_library(fuzz_targets STATIC ${fuzz_sources} member.cc ${CMAKE_SOURCE_DIR}/tests/command/fixture.cc)
set_target_properties(fuzz_targets PROPERTIES UNITY_BUILD_BATCH_SIZE ${test_batch_size})
target_link_libraries(fuzz_targets PUBLIC skein_commands skein_replication skein_append_only skein_tools_manifest skein_sentinel GTest::gmock GTest::gtest)
if(SKEIN_FUZZ)
  skein_use_precompiled(fuzz_targets skein_test_pch)
else()
  target_compile_options(fuzz_targets PRIVATE -O0)
  skein_use_precompiled(fuzz_targets skein_quick_test_pch)
endif()
if(JEMALLOC_LIBRARY)
  target_link_libraries(fuzz_targets PUBLIC ${JEMALLOC_LIBRARY})
endif()

add_executable(fuzz_corpora corpora_test.cc mutate.cc)
target_link_libraries(fuzz_corpora PRIVATE fuzz_targets skein_source_root GTest::gtest_main)
add_test(NAME fuzz_corpora COMMAND fuzz_corpora)
set_tests_properties(fuzz_corpora PROPERTIES TIMEOUT 1800)
skein_label_test(fuzz_corpora AREA fuzz NEEDS fuzz_corpora COST 100)

if(SKEIN_FUZZ)
  foreach(target ${fuzz_targets})
    add_executable(fuzz_${target}_main libfuzzer_main.cc)
    target_link_libraries(fuzz_${target}_main PRIVATE fuzz_targets)
    target_compile_definitions(fuzz_${target}_main PRIVATE SKEIN_FUZZ_TARGET=fuzz_${target})
    target_link_options(fuzz_${target}_main PRIVATE -fsanitize=fuzzer)
  endforeach()
endif()
