"""The metrics and the alerting rules, as Prometheus reads them."""
