# cmake -DPROGRAM=writ -DOUT=writ.conf.5 -P: the manual page of the configuration file is the commented
# sample that the program prints.
execute_process(COMMAND ${PROGRAM} check-config --print sample OUTPUT_VARIABLE text
                COMMAND_ERROR_IS_FATAL ANY)
string(REPLACE "\\" "\\e" text "${text}")
string(REPLACE "-" "\\-" text "${text}")
string(REPLACE "\n'" "\n\\(aq" text "${text}")
string(REPLACE "\n." "\n\\&." text "${text}")
file(WRITE ${OUT} ".TH WRIT.CONF 5 \"\" \"\" \"Writ\"
.SH NAME
writ.conf \\- configuration of a Writ node
.SH DESCRIPTION
.B writ serve \\-\\-config
.I FILE
reads \"key: value\" lines (YAML). Each key is also a flag, and flags take precedence. Sizes are in bytes
or have a unit (64KiB, 1GiB). Durations always have a unit (500ms, 30s, 5m, 7d).
.B writ check\\-config
.I FILE
validates a file. The following sample lists all keys with their defaults:
.PP
.nf
${text}.fi
.SH SEE ALSO
.BR writ (1)
")
