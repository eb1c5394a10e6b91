// Karpenter with its KWOK provider, and without listeners.
//
// The provider's own command serves metrics and health checks on all interfaces, and its flags set only the ports.
// With the argument "crds", this one prints its CustomResourceDefinitions as JSON, so that no source is needed to run it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"slices"

	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	kwokapis "sigs.k8s.io/karpenter/kwok/apis"
	kwok "sigs.k8s.io/karpenter/kwok/cloudprovider"
	"sigs.k8s.io/karpenter/pkg/apis"
	"sigs.k8s.io/karpenter/pkg/cloudprovider/overlay"
	"sigs.k8s.io/karpenter/pkg/controllers"
	"sigs.k8s.io/karpenter/pkg/controllers/state"
	"sigs.k8s.io/karpenter/pkg/operator"
)

const disabled = "0" // as the address of one of controller-runtime's servers

func managerWithoutListeners(config *rest.Config, options manager.Options) (manager.Manager, error) {
	options.Metrics.BindAddress = disabled
	options.HealthProbeBindAddress = disabled
	return manager.New(config, options)
}

func main() {
	if slices.Equal(os.Args[1:], []string{"crds"}) {
		if err := json.NewEncoder(os.Stdout).Encode(slices.Concat(apis.CRDs, kwokapis.CRDs)); err != nil {
			log.Fatal(err)
		}
		return
	}
	ctrl.NewManager = managerWithoutListeners
	ctx, op := operator.NewOperator()
	types, err := kwok.ConstructInstanceTypes(ctx)
	if err != nil {
		log.Fatal(err)
	}
	client := op.GetClient()
	plain := kwok.NewCloudProvider(ctx, client, types)
	provider := overlay.Decorate(plain, client, op.InstanceTypeStore)
	cluster := state.NewCluster(op.Clock, client, provider)
	all := controllers.NewControllers(
		ctx, op.Manager, op.Clock, client, op.EventRecorder, provider, plain, cluster, op.InstanceTypeStore,
	)
	op.WithControllers(ctx, all...).Start(ctx)
}
