using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Embedded;

/// <summary>Rejects a membership provider that a later call has put in place of the register's.</summary>
internal sealed class MembershipValidator(IMembershipTable table) : IConfigurationValidator
{
    public static OrleansConfigurationException CreateError() => new(
        "UseEmbeddedDoozer: the silo has another membership provider. Remove it, for example UseLocalhostClustering or the "
            + "section Orleans:Clustering. To keep it, call AddDoozer instead.");

    public void ValidateConfiguration()
    {
        if (table is not DoozerMembershipTable)
        {
            throw CreateError();
        }
    }
}
