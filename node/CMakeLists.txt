writ_add_rooms(timer quota wire log txn admit replica group broker kafka events threads disk net runtime tlsproxy identity auditstore control admin gateway oidc recover main kafkaclient backup read)
