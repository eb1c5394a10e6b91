title: EventStoreDB
names: [eventstore, eventstoredb]
examples:
  matches: [eventstore]
  does_not_match: [eventstore-exporter]
