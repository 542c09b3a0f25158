using Aspire.Hosting;

namespace Orleans.Doozer.AspireTests;

/// <summary>Code samples of the manual, kept here so that they compile.</summary>
internal static class Snippets
{
    public static void Run(string[] args)
    {
        var builder = DistributedApplication.CreateBuilder(args);
        AddCluster(builder);
        builder.Build().Run();
    }

    public static void AddCluster(IDistributedApplicationBuilder builder)
    {
        var coordination = builder.AddDoozer("coordination").WithReplicas(3);
        builder.AddProject<Projects.Shop>("shop").WithReference(coordination).WaitFor(coordination);

        var orleans = builder.AddOrleans("shop")
            .WithClustering(coordination).WithReminders(coordination).WithGrainStorage("PubSubStore", coordination);
        builder.AddProject<Projects.Shop>("silo").WithReference(orleans).WaitFor(coordination);
    }

    /// <summary>Stands in for the class that Aspire generates in an AppHost.</summary>
    private static class Projects
    {
        public sealed class Shop : IProjectMetadata
        {
            public string ProjectPath => Path.Combine(Programs.Root, "client", "Samples", "Shop", "Doozer.Sample.csproj");
        }
    }
}
