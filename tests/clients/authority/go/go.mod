module writ/test

go 1.19

require writ/sign v0.0.0

replace writ/sign => ../../../../governance/clients/go
