writ_add_rooms(catalogue decide placement member raft address link http asyncapi registry generate api os httpclient
               apiclient documents cli console)
