install(FILES alerts.yml prometheus.yml grafana-dashboard.json
  COMPONENT programs DESTINATION share/meridian/monitoring)
