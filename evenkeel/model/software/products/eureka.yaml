title: Eureka
names: [eureka]
images: [eureka-server, spring-cloud-eureka]
keeps_data: false
control: ACC-11
examples:
  matches: ['steeltoeoss/eureka-server', 'springcloud/eureka']
  does_not_match: [eureka-client]
