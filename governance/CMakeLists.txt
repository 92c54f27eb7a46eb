writ_add_rooms(base cel json avro protobuf msgpack schema protovalidate sign sasl jwt policy access audit proof flows alarm usage)
