"""Custom resources of operators for message queues, caches and databases."""

from __future__ import annotations

from evenkeel.kube.objects.base import CustomResource, Kind

STRIMZI = "kafka.strimzi.io"
OPSTREE = "redis.redis.opstreelabs.in"
CNPG = "postgresql.cnpg.io"


@Kind("kafkas", STRIMZI, "v1", other_versions=("v1beta2",), creates_pods=True)
class Kafka(CustomResource):
    """A Strimzi Kafka resource."""


@Kind("kafkanodepools", STRIMZI, "v1", other_versions=("v1beta2",), creates_pods=True)
class KafkaNodePool(CustomResource):
    """A Strimzi KafkaNodePool resource."""


@Kind("kafkatopics", STRIMZI, "v1", other_versions=("v1beta2",))
class KafkaTopic(CustomResource):
    """A Strimzi KafkaTopic resource."""


@Kind("rabbitmqclusters", "rabbitmq.com", "v1beta1", creates_pods=True)
class RabbitmqCluster(CustomResource):
    """A RabbitmqCluster resource of the RabbitMQ Cluster Operator."""


@Kind("redisfailovers", "databases.spotahome.com", creates_pods=True)
class RedisFailover(CustomResource):
    """A RedisFailover resource of Spotahome's Redis operator."""


@Kind("redis", OPSTREE, "v1beta2", other_versions=("v1beta1",), name="Redis", creates_pods=True)
class RedisStandalone(CustomResource):
    """A standalone Redis resource of Opstree's Redis operator."""


@Kind("redisreplications", OPSTREE, "v1beta2", other_versions=("v1beta1",), creates_pods=True)
class RedisReplication(CustomResource):
    """A RedisReplication resource of Opstree's Redis operator."""


@Kind("redissentinels", OPSTREE, "v1beta2", other_versions=("v1beta1",), creates_pods=True)
class RedisSentinel(CustomResource):
    """A RedisSentinel resource of Opstree's Redis operator."""


@Kind("redisclusters", OPSTREE, "v1beta2", other_versions=("v1beta1",), creates_pods=True)
class RedisCluster(CustomResource):
    """A RedisCluster resource of Opstree's Redis operator."""


@Kind("clusters", CNPG, name="Cluster", creates_pods=True)
class PostgresCluster(CustomResource):
    """A CloudNativePG Cluster resource."""


@Kind("poolers", CNPG, creates_pods=True)
class Pooler(CustomResource):
    """A CloudNativePG Pooler resource, which runs PgBouncer in front of a cluster."""


@Kind("scheduledbackups", CNPG)
class ScheduledBackup(CustomResource):
    """A CloudNativePG ScheduledBackup resource."""


@Kind("postgresqls", "acid.zalan.do", name="postgresql", creates_pods=True)
class ZalandoPostgres(CustomResource):
    """A postgresql resource of Zalando's Postgres operator."""


@Kind(
    "postgresclusters",
    "postgres-operator.crunchydata.com",
    "v1beta1",
    name="PostgresCluster",
    creates_pods=True,
)
class CrunchyPostgres(CustomResource):
    """A PostgresCluster resource of Crunchy Data's Postgres operator."""


@Kind("innodbclusters", "mysql.oracle.com", "v2", creates_pods=True)
class InnoDBCluster(CustomResource):
    """An InnoDBCluster resource of Oracle's MySQL operator."""


@Kind("perconaxtradbclusters", "pxc.percona.com", creates_pods=True)
class PerconaXtraDBCluster(CustomResource):
    """A PerconaXtraDBCluster resource of Percona's MySQL operator."""


@Kind("mariadbs", "k8s.mariadb.com", "v1alpha1", creates_pods=True)
class MariaDB(CustomResource):
    """A MariaDB resource of the MariaDB operator."""


@Kind("backups", "k8s.mariadb.com", "v1alpha1", name="Backup")
class MariaDBBackup(CustomResource):
    """A Backup resource of the MariaDB operator."""


@Kind("physicalbackups", "k8s.mariadb.com", "v1alpha1", name="PhysicalBackup")
class MariaDBPhysicalBackup(CustomResource):
    """A PhysicalBackup resource of the MariaDB operator."""


@Kind("perconaservermongodbs", "psmdb.percona.com", creates_pods=True)
class PerconaServerMongoDB(CustomResource):
    """A PerconaServerMongoDB resource of Percona's MongoDB operator."""


@Kind("mongodbcommunity", "mongodbcommunity.mongodb.com", creates_pods=True)
class MongoDBCommunity(CustomResource):
    """A MongoDBCommunity resource of the MongoDB Community operator."""


@Kind("elasticsearches", "elasticsearch.k8s.elastic.co", creates_pods=True, manifests_only=True)
class Elasticsearch(CustomResource):
    """An Elasticsearch resource of Elastic Cloud on Kubernetes."""
