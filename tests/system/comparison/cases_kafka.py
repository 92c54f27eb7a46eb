"""Kafka requests, in every version that the previous release serves."""
from support.browser_sessions import PASSWORD
from support.kafka_messages import Connection, Message
from support.ports import port_stem

from comparison import wire
from comparison.shop import BREAKS, open_shop, order, produce, topic
from comparison.side import Side

ORDERS = "shop.orders"
TOPIC, BROKER, GROUP = 2, 4, 32  # types of resources with settings
LONG_MS = 600000
MEBIBYTE = 0x4130000000000000  # the bits of a double


def rounds(*names: str) -> range:
    """Enough rounds to use every version of these requests."""
    return range(max(wire.versions(name).stop for name in names))


def offered_versions(response: Message) -> Message:
    """A later release may offer more."""
    return response | {"api_keys": {str(api["api_key"]): dict.fromkeys(map(str, range(api["min_version"], api["max_version"] + 1)))
                                    for api in response["api_keys"]}}


def logins(s: Side) -> None:
    address = s.alias(f"127.0.0.1:{port_stem()}1", "listener with logins")
    open_shop(s, "--governance", "optional", "--set", f"listener=users={address} login=plain", "--set", "client-telemetry-interval=1m")
    s.run("user add sam --password-file -", PASSWORD)
    for version in rounds("SaslAuthenticate"):
        for password in PASSWORD, "wrong":
            s.connection = s.enter_context(Connection(s.n, address=address))
            s.kafka("SaslHandshake", {"mechanism": "PLAIN"})
            s.kafka("SaslAuthenticate", {"auth_bytes": f"\0sam\0{password}"}, version, fails=password != PASSWORD)
    s.connect(as_admin=True)
    s.kafka("AlterUserScramCredentials", {"upsertions": [{"name": "ada", "mechanism": 1, "iterations": 4096, "salt": bytes(16),
                                                          "salted_password": bytes(32)}]})
    s.kafka_query("DescribeUserScramCredentials", {"users": None})


def metadata(s: Side) -> None:
    s.connect()
    s.kafka_query("ApiVersions", {"client_software_name": "test", "client_software_version": "1"}, shape=offered_versions)
    s.kafka_query("Metadata", {"topics": [{"name": ORDERS}], "include_topic_authorized_operations": True})
    s.kafka("Metadata", {"topics": [{"name": "absent"}], "allow_auto_topic_creation": False}, fails=True)
    s.kafka_query("DescribeCluster", {"include_cluster_authorized_operations": True})
    s.kafka_query("DescribeTopicPartitions", {"topics": [{"name": ORDERS}]})
    s.kafka_query("DescribeQuorum", {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{}]}]})
    s.kafka_query("FindCoordinator", {"key": "billing", "coordinator_keys": ["billing"]})
    s.kafka_query("ListConfigResources", {"resource_types": [TOPIC, BROKER]})
    client = {"client_instance_id": bytes(range(16))}
    s.kafka("PushTelemetry", client | {"subscription_id": s.kafka("GetTelemetrySubscriptions", client)["subscription_id"]})


def logs(s: Side) -> None:
    topic_id = s.topic_ids[ORDERS]
    for version in wire.versions("Produce"):
        for number in version, -1:
            s.kafka("Produce", wire.produce_request(ORDERS, wire.batch(s.record_time_ms + version, order(number).encode()), topic_id),
                    version, fails=number < 0)
    producer = s.kafka("InitProducerId", {"transactional_id": None}, until=bool)["producer_id"]
    for sequence in 0, 0, 5:
        s.kafka("Produce", wire.produce_request(ORDERS, wire.batch(s.record_time_ms, order(1).encode(), producer=(producer, 0, sequence)), topic_id),
                fails=sequence == 5)
    for offset in 9, 99:
        partitions = [{"fetch_offset": offset, "partition_max_bytes": 1 << 20}]
        s.kafka_query("Fetch", {"topics": [{"topic": ORDERS, "topic_id": topic_id, "partitions": partitions}]}, fails=offset == 99)
    for time_ms in -1, -2, s.record_time_ms + 5:
        s.kafka_query("ListOffsets", {"topics": [{"name": ORDERS, "partitions": [{"timestamp": time_ms}]}]})
    s.kafka_query("OffsetForLeaderEpoch", {"topics": [{"topic": ORDERS, "partitions": [{}]}]})
    s.kafka_query("DescribeProducers", {"topics": [{"name": ORDERS, "partition_indexes": [0]}]})
    directory = s.kafka_query("DescribeLogDirs", {"topics": [{"topic": ORDERS, "partitions": [0]}]})["results"][0]["log_dir"]
    s.kafka_query("AlterReplicaLogDirs", {"dirs": [{"path": directory, "topics": [{"name": ORDERS, "partitions": [0]}]}]})


def settings_by_name(response: Message) -> Message:
    """A later release may have more."""
    return response | {"results": [result | {"configs": {c["name"]: c for c in result["configs"]}} for result in response["results"]]}


def topics(s: Side) -> None:
    for version in rounds("CreateTopics", "DeleteTopics"):
        name, timeout = f"plain-{version}", {"timeout_ms": 60000}
        resource = {"resource_type": TOPIC, "resource_name": name}
        for fails in False, True:
            s.kafka("CreateTopics", {"topics": [{"name": name, "num_partitions": 1, "replication_factor": 1}]}, version, fails=fails)
        s.kafka("CreatePartitions", {"topics": [{"name": name, "count": 2, "assignments": None}], **timeout}, version)
        for request, setting in ("AlterConfigs", "retention.ms"), ("IncrementalAlterConfigs", "retention.bytes"):
            s.kafka(request, {"resources": [resource | {"configs": [{"name": setting, "value": "864000000"}]}]}, version)
        resources = [resource, resource | {"resource_name": ORDERS}, {"resource_type": BROKER, "resource_name": "1"},
                     {"resource_type": GROUP, "resource_name": "billing"}]
        s.kafka("DescribeConfigs", {"resources": [r | {"configuration_keys": None} for r in resources], "include_synonyms": True}, version,
                shape=settings_by_name)
        s.await_leaders()
        produce(s, name, 1, 2)
        s.kafka("DeleteRecords", {"topics": [{"name": name, "partitions": [{"offset": 1}]}], **timeout}, version)
        s.kafka("AlterPartitionReassignments", {"topics": [{"name": name, "partitions": [{"replicas": [1]}]}]}, version)
        s.kafka("DeleteTopics", {"topics": [{"name": name}], "topic_names": [name], **timeout}, version)
    s.kafka_query("ListPartitionReassignments", {"topics": None})
    s.kafka_query("ElectLeaders", {"topic_partitions": None})
    s.kafka_query("ElectLeaders", {"topic_partitions": [{"topic": ORDERS, "partitions": [0]}]}, fails=True)
    s.kafka_query("UpdateFeatures", {})
    s.kafka_query("UpdateFeatures", {"feature_updates": [{"feature": "group.version", "max_version_level": 1}]}, fails=True)
    s.kafka_query("UnregisterBroker", {"broker_id": 9}, fails=True)


def acls_and_quotas(s: Side) -> None:
    acl = {"resource_type": TOPIC, "resource_name": ORDERS, "principal": "User:ada", "host": "*", "operation": 3, "permission_type": 3}
    wanted = acl | {f"{name}_filter": value for name, value in acl.items()}
    for version in wire.versions("CreateAcls"):
        s.kafka("CreateAcls", {"creations": [acl]}, version)
        s.kafka("DescribeAcls", wanted, version)
        s.kafka("DeleteAcls", {"filters": [wanted]}, version)
    s.kafka_query("AlterClientQuotas", {"entries": [{"entity": [{"entity_type": "user", "entity_name": "ada"}],
                                                     "ops": [{"key": "producer_byte_rate", "value": MEBIBYTE}]}]})
    s.kafka_query("DescribeClientQuotas", {})


def classic_groups(s: Side) -> None:
    offsets = {"topics": [{"name": ORDERS, "partition_indexes": [0], "partitions": [{"committed_offset": 3, "committed_metadata": "m"}]}]}
    subscription = b"\0\0\0\0\0\1\0\x0bshop.orders"
    for version in rounds("JoinGroup", "OffsetCommit", "OffsetFetch"):
        name = f"classic-{version}"
        member: Message = {"group_id": name}
        join = {"session_timeout_ms": LONG_MS, "rebalance_timeout_ms": LONG_MS, "protocol_type": "consumer",
                "protocols": [{"name": "range", "metadata": subscription + bytes(4)}]}
        if version >= 4:  # KIP-394
            member["member_id"] = s.kafka("JoinGroup", member | join, version, fails=True, new="member_id")["member_id"]
        joined = s.kafka("JoinGroup", member | join, version, new="member_id")
        member |= {"member_id": joined["member_id"], "generation_id": joined["generation_id"], "protocol_type": "consumer", "protocol_name": "range"}
        s.kafka("SyncGroup", member | {"assignments": [member | {"assignment": subscription + b"\0\0\0\1" + bytes(8)}]}, version)
        s.kafka("Heartbeat", member, version)
        s.kafka("Heartbeat", member | {"generation_id": 99}, version, fails=True)
        s.kafka("OffsetCommit", member | offsets | {"generation_id_or_member_epoch": joined["generation_id"]}, version)
        s.kafka("OffsetFetch", member | offsets | {"groups": [{"group_id": name, **offsets}]}, version)
        s.kafka("DescribeGroups", {"groups": [name]}, version)
        s.kafka("ListGroups", {}, version)
        if version == 0:
            s.show(f"describe group {name}")
        s.kafka("DeleteGroups", {"groups_names": [name]}, version, fails=True)
        s.kafka("LeaveGroup", member | {"members": [member]}, version)
        s.kafka(*(("OffsetDelete", member | offsets) if version == 9 else ("DeleteGroups", {"groups_names": [name]})), version)


def consumer_groups(s: Side) -> None:
    for version in wire.versions("ConsumerGroupHeartbeat"):
        member = {"group_id": f"modern-{version}", "member_id": "member-1"}
        s.kafka("ConsumerGroupHeartbeat", member | {"rebalance_timeout_ms": LONG_MS, "subscribed_topic_names": [ORDERS]}, version)
        s.kafka_query("ConsumerGroupDescribe", {"group_ids": [member["group_id"]]})
        s.kafka("ConsumerGroupHeartbeat", member | {"member_epoch": -1, "subscribed_topic_names": None, "topic_partitions": None}, version)


def share_groups(s: Side) -> None:
    topic_id = s.topic_ids[ORDERS]
    for version in wire.versions("ShareFetch"):
        group = {"group_id": f"share-{version}"}
        member = group | {"member_id": "member-1"}
        s.kafka("AlterShareGroupOffsets", group | {"topics": [{"topic_name": ORDERS, "partitions": [{"start_offset": 10}]}]}, until=bool)
        s.kafka("ShareGroupHeartbeat", member | {"subscribed_topic_names": [ORDERS]})
        s.kafka_query("ShareGroupDescribe", {"group_ids": [group["group_id"]]})
        s.kafka("ShareFetch", member | {"max_wait_ms": 60000, "min_bytes": 1, "max_records": 10, "batch_size": 10,
                                        "topics": [{"topic_id": topic_id, "partitions": [{}]}]}, version)
        done = {"acknowledgement_batches": [{"first_offset": 10, "last_offset": 11, "acknowledge_types": [1]}]}
        s.kafka("ShareAcknowledge", member | {"share_session_epoch": -1, "topics": [{"topic_id": topic_id, "partitions": [done]}]}, version)
        s.kafka_query("DescribeShareGroupOffsets", {"groups": [group | {"topics": None}]})
        s.kafka("ShareGroupHeartbeat", member | {"member_epoch": -1, "subscribed_topic_names": None})
        s.kafka("DeleteShareGroupOffsets", group | {"topics": [{"topic_name": ORDERS}]})
    s.apply(topic("wide", partitions=4))
    for name in "member-1", "member-2":
        s.kafka("ShareGroupHeartbeat", {"group_id": "wide", "member_id": name, "subscribed_topic_names": ["shop.wide"]})


def begin_transaction(s: Side, name: str, version: int) -> Message:
    producer = {"transactional_id": name, "group_id": "billing"}
    producer |= s.kafka("InitProducerId", producer | {"transaction_timeout_ms": LONG_MS}, version, until=bool)
    s.kafka("AddPartitionsToTxn", producer | {"topics": [{"name": "shop.paid", "partitions": [0]}]}, version)
    records = wire.batch(s.record_time_ms, order(1).encode(), producer=(producer["producer_id"], producer["producer_epoch"], 0), is_transactional=True)
    s.kafka("Produce", producer | wire.produce_request("shop.paid", records), 9)
    return producer


def await_completion(s: Side, name: str) -> None:
    s.kafka("DescribeTransactions", {"transactional_ids": [name]}, until=lambda r: r["transaction_states"][0]["transaction_state"].startswith("Complete"))


def transactions(s: Side) -> None:
    s.apply(topic("paid"))
    s.kafka("FindCoordinator", {"key_type": 1, "coordinator_keys": ["till"]}, until=bool)
    for version in rounds("InitProducerId", "EndTxn"):
        producer = begin_transaction(s, f"till-{version}", version)
        s.kafka("AddOffsetsToTxn", producer, version)
        s.kafka("TxnOffsetCommit", producer | {"topics": [{"name": ORDERS, "partitions": [{"committed_offset": version}]}]}, version)
        s.kafka("EndTxn", producer | {"committed": version % 2}, version)
        await_completion(s, f"till-{version}")
    begin_transaction(s, "stuck", 4)
    s.kafka_query("ListTransactions", {"state_filters": ["Ongoing"]})
    s.kafka_query("DescribeTransactions", {"transactional_ids": ["stuck"]})
    s.show("transaction list", "transaction list --topic shop.paid")
    s.run("transaction abort stuck")
    await_completion(s, "stuck")
    s.kafka("Fetch", {"isolation_level": 1, "topics": [{"topic": "shop.paid", "partitions": [{"partition_max_bytes": 1 << 20}]}]}, 12, is_query=True)
    s.show("read shop.paid")
    s.kafka("WriteTxnMarkers", {"markers": [begin_transaction(s, "hanging", 4) | {"topics": [{"name": "shop.paid", "partition_indexes": [0]}]}]})


def own_requests(s: Side) -> None:
    """Commands and other sites send these through the admin listener."""
    s.connect(as_admin=True)
    s.apply(topic("jobs", mode="quarantine", queue={"dead_letters": "keep"}))
    produce(s, "shop.jobs", 1, 2, -1)
    queue = {"group_id": "workers", "holder_id": "holder", "topic": "shop.jobs", "topic_id": s.topic_ids["shop.jobs"], "max_records": 2}
    records = wire.batch(s.record_time_ms, order(3).encode(), producer=(1, 0, 0))
    s.kafka("QueueTake", queue | {"partitions": [0], "start": -2, "max_wait_ms": 60000, "lock_ms": 300000}, until=lambda r: r["partitions"][0]["records"])
    s.kafka("QueueAcknowledge", queue | {"items": [{"holder_id": "holder"}]})
    s.kafka("QueueRedrive", queue | {"dry_run": True, "records": records})
    quarantine = {"topic": "shop.jobs.quarantine", "partitions": [{"partition_max_bytes": 1 << 20}]}
    records = s.connection.call("Fetch", {"topics": [quarantine], "min_bytes": 1, "max_wait_ms": 60000}, 12)["responses"][0]["partitions"][0]["records"]
    s.apply(topic("jobs", {"format": "json", "schema": {}}, mode="quarantine", queue={"dead_letters": "keep"}), flags=BREAKS)
    s.kafka("Append", {"purpose": 2, "topic": "shop.jobs", "timeout_ms": 60000, "records": wire.with_producer(records, 1)})
    s.kafka("QueueRestore", {"dry_run": True}, fails=True)
    s.kafka("QueueManage", queue | {"offset": -1})
    s.kafka("Site", {})


PARTS = (logins, metadata, logs, topics, acls_and_quotas, classic_groups, consumer_groups, share_groups, transactions, own_requests)
