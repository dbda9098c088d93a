module configsync

go 1.19
