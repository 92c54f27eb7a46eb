file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
list(FILTER sources EXCLUDE REGEX "/policy_docs[.]c$")
writ_room(NAME policy PURE SOURCES ${sources}
          USES base cel protovalidate schema sign LIBS libpcre2-8 libsodium zlib)

add_executable(policy_docs policy_docs.c)
target_link_libraries(policy_docs PRIVATE writ_policy)
writ_document(docs/reference/contracts.md policy_docs contracts)
writ_document(docs/reference/verdicts.md policy_docs verdicts)
