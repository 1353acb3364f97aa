"""What the stand-in for Ceph answers for a healthy cluster with a given placement."""

from tests.system.parts.ceph_standin import compact, recorded
from tests.system.parts.outage import ERASURE_CODED, REPLICATED, daemon_answers
from tests.system.placement.crush import HOLE

KIB_PER_TB = 10**12 / 1024


def layout_answers(placement):
    """Returns the answers that do not depend on the fill, as text, because they are large and used many times."""
    crush_map = placement.map
    hosts, osds = crush_map.hosts(), range(len(crush_map.osds))
    monitors, groups = hosts[:3], list(_groups(placement))
    status = recorded("status.healthy")
    status.update(quorum_names=monitors, health={"status": "HEALTH_OK", "checks": {}, "mutes": []})
    status["osdmap"].update(num_osds=len(osds), num_up_osds=len(osds), num_in_osds=len(osds))
    status["pgmap"].update(num_pgs=len(groups), pgs_by_state=[{"state_name": "active+clean", "count": len(groups)}])
    pools = list(enumerate(crush_map.pools, 1))
    osd_map = {
        "full_ratio": 0.95,
        "backfillfull_ratio": 0.9,
        "pools": [dumped_pool(*each) for each in pools],
        "osds": [{"osd": osd, "up": 1, "in": 1, "weight": 1, "state": ["exists", "up"]} for osd in osds],
        "erasure_code_profiles": {
            f"profile{number}": {"plugin": "jerasure", "k": str(chunks), "m": str(pool.size - chunks)}
            for number, pool in pools
            if (chunks := pool.data_chunks)
        },
    }
    answers = {
        "status": status,
        "osd dump": osd_map,
        "osd crush dump": placement.dump,
        "pg dump pgs_brief": {"pg_ready": True, "pg_stats": groups},
        "device ls": [],
        **daemon_answers({host: crush_map.osds_of(host) for host in hosts}),
    }
    return {question: compact(document) for question, document in answers.items()}


def _groups(placement):
    """Leaves out the rare group for which CRUSH gives up, because it would not be clean."""
    for number, (pool, groups) in enumerate(zip(placement.map.pools, placement.groups), 1):
        for seed, group in enumerate(groups):
            osds = [int(osd) for osd in group.split(",")]
            if len(osds) == pool.size and HOLE not in osds:
                yield {"pgid": f"{number}.{seed:x}", "state": "active+clean", "up": osds, "acting": osds}


def fill_answers(placement, copy_sizes):
    nodes, pools = [], []
    for number, (osd, used) in enumerate(zip(placement.map.osds, placement.used(copy_sizes))):
        kib = round(used * KIB_PER_TB)
        nodes.append({"id": number, "kb": round(osd.terabytes * KIB_PER_TB), "kb_used": kib, "kb_used_data": kib})
    for number, (copies, size) in enumerate(zip(placement.copies(), copy_sizes), 1):
        used = round(copies.total() * size * 10**12)
        share = used / 1024 / sum(node["kb"] for node in nodes)
        stats = {"bytes_used": used, "objects": used >> 22, "percent_used": share}
        pools.append({"name": f"pool{number}", "id": number, "stats": stats})
    df = {"stats": {}, "pools": pools}
    return {"osd df": {"nodes": nodes}, "df": df, "df detail": df}


def dumped_pool(number, pool):
    return {
        "pool": number,
        "pool_name": f"pool{number}",
        "crush_rule": number,
        "size": pool.size,
        "min_size": pool.data_chunks + 1 if pool.data_chunks else pool.size - pool.size // 2,
        "type": ERASURE_CODED if pool.data_chunks else REPLICATED,
        "erasure_code_profile": f"profile{number}" if pool.data_chunks else "",
    }
