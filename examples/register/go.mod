module example/register

go 1.26
