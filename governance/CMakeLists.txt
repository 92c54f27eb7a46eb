writ_add_rooms(base cel json avro protobuf msgpack schema sign sasl jwt policy access audit proof flows)
