# What `cmake --install` puts where: the server, configurations to copy, the documentation, the licenses,
# and completion for bash.
#
# The configurations go beside the documentation and not into /etc: a later install must not undo what was
# edited there.
if(NOT TARGET skein-server)
  return()
endif()
include(GNUInstallDirs)
install(TARGETS skein-server RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
# By these names it checks data files, or is a Sentinel.
foreach(name skein-check-aof skein-check-rdb skein-sentinel)
  install(CODE "file(CREATE_LINK skein-server \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}/${name}\" SYMBOLIC)")
endforeach()
install(DIRECTORY ${CMAKE_SOURCE_DIR}/conf/ DESTINATION ${CMAKE_INSTALL_DATADIR}/skein FILES_MATCHING PATTERN *.conf PATTERN *.yml PATTERN *.json)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR}/docs FILES_MATCHING PATTERN *.md PATTERN *.svg PATTERN *.png)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/packaging/man/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 FILES_MATCHING PATTERN *.1)

# The directives are those of the reference, which a test holds to their rows.
set(reference ${CMAKE_SOURCE_DIR}/docs/reference/configuration.md)
file(STRINGS ${reference} DIRECTIVES REGEX "^\\| `[a-z0-9_-]+`")
string(REGEX MATCHALL "(^|;)\\| `[a-z0-9_-]+" DIRECTIVES "${DIRECTIVES}")
string(REGEX REPLACE ";*\\| `" " --" DIRECTIVES "${DIRECTIVES}")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${reference})
configure_file(${CMAKE_SOURCE_DIR}/packaging/completion.bash ${CMAKE_BINARY_DIR}/completion.bash @ONLY)
install(FILES ${CMAKE_BINARY_DIR}/completion.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
        RENAME skein-server)
install(FILES ${CMAKE_SOURCE_DIR}/README.md ${CMAKE_SOURCE_DIR}/CHANGELOG.md ${CMAKE_SOURCE_DIR}/LICENSE
              ${CMAKE_SOURCE_DIR}/packaging/THIRD-PARTY-LICENSES
        DESTINATION ${CMAKE_INSTALL_DOCDIR})
