module client_go

go 1.27

require k8s.io/apimachinery v0.37.4
