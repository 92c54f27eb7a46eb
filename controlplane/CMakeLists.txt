writ_add_rooms(catalogue decide placement member raft address link http clientconfig asyncapi registry routes bodies generate csv fields draft survey doctor api os httpclient
               apiclient documents cli console)
