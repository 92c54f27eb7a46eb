writ_room(NAME registry PURE
          SOURCES answer.c associations.c body.c change.c files.c find.c imports.c known.c level.c masked_tags.c name.c proposal.c pydantic.c query.c
                  record_types.c references.c register.c registry.c root.c schemas.c settings.c subjects.c tags.c
          USES catalogue policy protovalidate schema protobuf base)
