writ_room(NAME csv PURE SOURCES cell.c cell_list.c cell_number.c cell_time.c layout.c reader.c sheet.c totals.c USES base)
