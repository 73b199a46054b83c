hosts before=resolve,dns kith [!UNAVAIL=return]
