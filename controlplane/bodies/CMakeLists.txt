writ_room(NAME bodies PURE SOURCES body.c schemas.c tables.c USES base)

add_executable(console_types console_types.c)
writ_link(console_types USES bodies base)
writ_document(controlplane/console/src/lib/bodies.ts console_types)
