services: {included: {image: registry.example/app, environment: [FROM_FILE]}}
