/* Golden transcripts of the group core. A script is lines: "#" and a comment, or a command, and
 * below it the answers that it must bring about, each behind "= ". Time stands still but for
 * `wait`. The log is committed after each command unless `log off` was said.
 *
 *   config delay=MS max=N batch=N            before anything else
 *   join C [v=5] [g=grp] [id=L] [inst=I] [s=10000] [r=60000] [type=consumer] [p=range:C]
 *   sync C [v=3] [g=] [id=] [gen=] [inst=] [pt=] [pn=] [a=L:text,L:text]
 *   hb C [id=] [gen=] [inst=]
 *   leave C [v=0] [id=]                      leave v=3 L[/I] L[/I] .../I: a name without an id
 *   commit C [id=] [gen=] [inst=] [o=OFFSET]
 *   fetch                                    the offset committed
 *   wait MS                                  answers stand behind @ and the ms since the command
 *   log off | log on | log one               nothing is committed | what waits is | one batch of it
 *   reload                                   another node takes over what is committed
 *   describe [g=]   groups
 *
 * For the new protocol topics have one letter, and partitions are written t0+t1+u0:
 *   topic T N                                it has so many partitions; 0: it is deleted
 *   beat C [v=1] [e=EPOCH] [id=] [inst=] [t=T+T] [re=PATTERN] [own=PARTS] [as=ASSIGNOR] [r=]
 *          [as-user=NAME] [hide=T]           with epoch 0 it joins: t=t r=60000 unless it says else
 *   members                                  ConsumerGroupDescribe
 *   join C t=T+T [own=PARTS]                 a classic consumer; sync's a=L:@PARTS assigns to one
 *   delete C [t=T]                           the group, or its offset of a topic; as a commit
 *   commit C [at=PART]     mayfetch C [gen=]     rewrite: and the log's start is dropped
 *
 * C is a client; its member ids are labelled C1, C2, ... as the coordinator gives them out, and a
 * client uses its newest id and generation where the script does not say. */
#ifndef TESTS_GROUP_SCRIPT_H
#define TESTS_GROUP_SCRIPT_H

/* Fails the cmocka test with the line that went wrong. */
void script_run(const char *script);

#endif
