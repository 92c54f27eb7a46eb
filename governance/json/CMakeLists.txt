writ_room(NAME json PURE
          SOURCES cases.c field_change.c field_path.c applicators.c array.c classes.c partition.c compare.c compare_array.c compare_leaf.c
                  compare_choice.c compare_pattern.c compare_strings.c declared.c discriminator.c
                  compare_object.c compile.c compiler.c conflict.c discover.c facts.c few.c format.c format_net.c frame.c
                  hash.c keywords.c leaf.c linear.c lint.c malformed.c mistakes.c metaschema.c number.c object.c ops.c
                  optimise.c targets.c place.c plain.c problem.c quick.c record_format.c regex.c run.c scratch.c union.c
                  cursor.c cursor_text.c cursor_types.c terms.c mask.c mask_fill.c mask_outline.c mask_replace.c
                  gaps.c pattern_match.c pattern_table.c mask_scalar.c record_types.c regex_sample.c
                  demands.c edit.c generate.c solve.c solve_container.c solve_invalid.c solve_scalar.c solve_string.c
                  name_index.c payload.c plain_build.c plain_choice.c plain_expand.c plain_object.c plain_sets.c
                  quick_parts.c defaults.c extensible.c meaning.c misreading.c object_pairs.c
          USES base cel LIBS libpcre2-8)
