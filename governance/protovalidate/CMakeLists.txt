writ_room(NAME protovalidate PURE
          SOURCES addresses.c check.c compare.c compile.c constants.c expression.c functions.c options.c value_rules.c
          USES base cel protobuf schema)
