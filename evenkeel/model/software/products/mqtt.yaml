title: an MQTT broker
names: [emqx, mosquitto, vernemq]
images: [eclipse-mosquitto]
ports: [1883]
examples:
  matches: ['emqx/emqx', eclipse-mosquitto, 'vernemq/vernemq']
  does_not_match: ['emqx/emqx-operator', zigbee2mqtt]
