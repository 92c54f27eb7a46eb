file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
list(FILTER sources EXCLUDE REGEX "/policy_docs[.]c$")
writ_room(NAME policy PURE SOURCES ${sources}
          USES base cel protovalidate schema sign LIBS libpcre2-8 libsodium zlib)

add_executable(policy_docs policy_docs.c access/access.c editions/behaviour.c fields.c access/grant.c links/link_fields.c policy_fields.c verdict.c access/team_fields.c webhooks/webhook_fields.c)
target_link_libraries(policy_docs PRIVATE writ_base)
writ_document(docs/reference/contracts.md policy_docs contracts)
writ_document(docs/reference/verdicts.md policy_docs verdicts)
writ_document(docs/reference/behaviour.md policy_docs behaviour)
writ_document(docs/reference/editions.md policy_docs editions)
