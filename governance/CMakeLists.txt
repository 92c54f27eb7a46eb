writ_add_rooms(base json avro protobuf msgpack schema sign sasl jwt policy access audit proof flows)
