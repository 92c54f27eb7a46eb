writ_add_rooms(timer quota wire log txn admit replica group broker kafka runtime front identity records control admin oidc main operator backup read)
