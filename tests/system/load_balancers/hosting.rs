//! The WebSocket of a host of master-side code passes the shipped configurations.

mod extended {
    use akrida_api::MasterUrl;
    use akrida_api::masters::Trust;
    use akrida_state::master_side::HostAction;

    use crate::support::balancer::{Balancer, Kind};
    use crate::support::cluster::Cluster;
    use crate::support::echo_worker::EchoWorker;
    use crate::support::host::Host;

    async fn a_run_is_hosted_through(kind: Kind) {
        let mut cluster = Cluster::with_workers(&[]);
        let _worker = EchoWorker::join(&cluster);
        let balancer = Balancer::start(kind, &[0, 1, 2].map(|master| cluster.address(master)));
        let trust = Trust(akrida_tls::master_client::of_client(&[&balancer.authority()]).unwrap());
        let mut host = Host::launch(vec![balancer.tls_url().parse::<MasterUrl>().unwrap().with_trust(trust)]).await;
        cluster.kill_master(cluster.leader());
        let status = host.act(HostAction::Reset).await;
        assert_eq!((status.epoch, status.segment), (1, 1));
        host.echo(1, 1024 * 1024).await;
    }

    #[actix_rt::test]
    async fn a_run_is_hosted_through_nginx() {
        a_run_is_hosted_through(Kind::Nginx).await;
    }

    #[actix_rt::test]
    async fn a_run_is_hosted_through_haproxy() {
        a_run_is_hosted_through(Kind::Haproxy).await;
    }
}
