module follow

go 1.19

require configsync v0.0.0

replace configsync => ../../Clients/go
