writ_room(NAME oidc SOURCES code_flow.c oidc.c source.c USES jwt httpclient base)
target_link_libraries(writ_oidc PUBLIC Threads::Threads)
