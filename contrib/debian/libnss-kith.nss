hosts before=resolve,dns kith [NOTFOUND=return]
