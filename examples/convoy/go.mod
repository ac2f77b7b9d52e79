module example.com/convoy

go 1.26.8

require github.com/kith-nearby/kith v0.0.0

replace github.com/kith-nearby/kith => ../..
