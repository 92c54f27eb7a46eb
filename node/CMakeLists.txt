writ_add_rooms(timer quota wire log txn admit replica group broker kafka runtime front identity records control admin oidc recover main operator backup read)
